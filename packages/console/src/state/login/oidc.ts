import type { OidcLogin } from '@ipfs-cluster/api'
import { signal } from '@preact/signals'
import { messageOf } from '../../logic/message.ts'
import { client, startSession } from '../api.ts'

const STORED_LOGIN = 'ipfs-cluster.login'

/** Reason why the last login failed. */
export const loginFailure = signal('')

/** Leaves the console for the login page of a provider. */
export async function startOidcLogin(issuer: string): Promise<void> {
  const login = await client.value.access.oidcAuthorize({ issuer, redirectUri: new URL('.', location.href).href })
  sessionStorage.setItem(STORED_LOGIN, JSON.stringify([login, location.hash]))
  location.assign(login.url)
}

/** Completes a login that this tab started. A link with the code of another person has no effect. */
export async function completeOidcLogin(): Promise<void> {
  const { href: url, pathname, search } = location
  const stored = sessionStorage.getItem(STORED_LOGIN)
  if (stored === null || !new URLSearchParams(search).has('state')) return
  sessionStorage.removeItem(STORED_LOGIN)
  try {
    const [login, hash] = JSON.parse(stored) as [OidcLogin, string]
    history.replaceState(null, '', pathname + hash)
    dispatchEvent(new HashChangeEvent('hashchange'))
    await startSession((await client.value.access.oidcRedeem({ ...login, url })).token)
  } catch (error) {
    loginFailure.value = messageOf(error)
  }
}
