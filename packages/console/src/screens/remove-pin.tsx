import type { JSX } from 'preact'
import { cidToText } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { Dialog } from '../components/dialog.tsx'
import { Untrusted } from '../components/untrusted.tsx'
import { client } from '../state/api.ts'
import { goTo } from '../state/route.ts'
import { texts } from '../texts/index.ts'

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
      <p>{t.removeMeaning}</p>
    </Dialog>
  )
}
