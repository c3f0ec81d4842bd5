import { cidToText, displayName, ownerLabels } from '@ipfs-cluster/api'
import type { SizedPin } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { JSX } from 'preact'
import { Dialog } from '../../components/dialog.tsx'
import { Checkbox } from '../../components/fields.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { can, client } from '../../state/api.ts'
import { notify } from '../../state/notices.ts'
import { goTo } from '../../state/route.ts'
import { texts } from '../../texts/index.ts'

/** Asks before a pin is removed. */
export function RemovePin({ pin, onClose }: { pin: SizedPin; onClose: () => void }): JSX.Element {
  const t = texts.value.pin
  const submit = async (form: FormData): Promise<void> => {
    await unpin(pin.cid, form)
    goTo('pins')
  }
  return (
    <Dialog title={t.removeTitle} action={t.remove} isDangerous onSubmit={submit} done={t.removed} onClose={onClose}>
      <p>
        <Untrusted text={displayName(pin) || cidToText(pin.cid)} />
      </p>
      {pin.owners && (
        <p>
          <Untrusted text={t.keptFor(ownerLabels(pin.owners))} />
        </p>
      )}
      <UnpinFields mayHaveOwners={pin.owners !== undefined} />
    </Dialog>
  )
}

/** The consequences of an unpin, and the choice to force it. */
export function UnpinFields({ mayHaveOwners = true }: { mayHaveOwners?: boolean }): JSX.Element {
  const t = texts.value.pin
  return (
    <>
      {mayHaveOwners && can('cluster:write') && <Checkbox label={t.force} name="force" />}
      <p>{t.removeMeaning}</p>
    </>
  )
}

/** Submits a form with {@link UnpinFields}, and reports the remaining owners. */
export async function unpin(cid: CID, form: FormData): Promise<void> {
  const force = form.has('force')
  const { owners } = await client.value.unpin(cid, { force })
  if (owners !== undefined && !force) notify(texts.value.pin.keptFor(ownerLabels(owners)))
}
