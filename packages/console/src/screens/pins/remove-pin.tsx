import { cidToText } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Dialog } from '../../components/dialog.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { can, client } from '../../state/api.ts'
import { goTo } from '../../state/route.ts'
import { texts } from '../../texts/index.ts'

/** Asks before a pin is removed. */
export function RemovePin({ pin, onClose }: { pin: Pin; onClose: () => void }): JSX.Element {
  const t = texts.value.pin
  const submit = async (): Promise<void> => {
    await client.value.unpin(pin.cid)
    goTo('pins')
  }
  return (
    <Dialog title={t.removeTitle} action={t.remove} isDangerous onSubmit={submit} done={t.removed} onClose={onClose}>
      <p>
        <Untrusted text={pin.name === '' ? cidToText(pin.cid) : pin.name} />
      </p>
      <UnpinWarning />
    </Dialog>
  )
}

/** The consequences of an unpin. That of an operator also fails the requests of users. */
export function UnpinWarning(): JSX.Element {
  const t = texts.value.pin
  return (
    <p>
      {t.removeMeaning} {can('cluster:write') && t.removesForUsers}
    </p>
  )
}
