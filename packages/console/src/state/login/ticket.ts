import { messageOf } from '../../logic/message.ts'
import { client, isRefusal, startSession } from '../api.ts'
import { loginFailure } from './oidc.ts'

const USED = 'This link was used or has expired. Run ipfs-cluster-ctl console again.'

/** Logs in with the ticket that `ipfs-cluster-ctl console` has put into the link, if there is one. */
export async function redeemTicket(): Promise<void> {
  const ticket = /^#ticket=(\w+)$/.exec(location.hash)?.[1]
  if (ticket === undefined) return
  history.replaceState(null, '', location.pathname)
  dispatchEvent(new HashChangeEvent('hashchange'))
  try {
    await startSession(await client.value.access.redeemTicket(ticket))
  } catch (error) {
    loginFailure.value = isRefusal(error) ? USED : messageOf(error)
  }
}
