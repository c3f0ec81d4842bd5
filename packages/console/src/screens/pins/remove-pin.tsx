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
import { useVersions } from '../../state/versions.ts'
import { AliasUses } from './alias-uses.tsx'

/** Asks before a pin is removed. */
export function RemovePin({ pin, onClose }: { pin: SizedPin; onClose: () => void }): JSX.Element {
  const versionsOf = useVersions([pin])
  const submit = async (form: FormData): Promise<void> => {
    await unpin(pin.cid, form)
    goTo('pins')
  }
  return (
    <Dialog
      title="Unpin this content?"
      action="Unpin"
      isDangerous
      onSubmit={submit}
      done="Pin removed."
      onClose={onClose}
    >
      <p>
        <Untrusted text={displayName(pin) || cidToText(pin.cid)} />
      </p>
      <AliasUses versions={versionsOf(pin.cid)} />
      {pin.owners && (
        <p>
          <Untrusted
            text={`Unless you remove it for all owners, the content stays pinned for ${ownerLabels(pin.owners)}.`}
          />
        </p>
      )}
      <UnpinFields mayHaveOwners={pin.owners !== undefined} />
    </Dialog>
  )
}

/** The consequences of an unpin, and the choice to force it. */
export function UnpinFields({ mayHaveOwners = true }: { mayHaveOwners?: boolean }): JSX.Element {
  return (
    <>
      {mayHaveOwners && can('cluster:write') && (
        <Checkbox label="Also remove it for all users and aliases" name="force" />
      )}
      <p>All peers may delete their replicas. If the trash is enabled, you can restore the pin until then.</p>
    </>
  )
}

/** Submits a form with {@link UnpinFields}, and reports the remaining owners. */
export async function unpin(cid: CID, form: FormData): Promise<void> {
  const force = form.has('force')
  const { owners } = await client.value.unpin(cid, { force })
  if (owners !== undefined && !force) notify(`The content stays pinned for ${ownerLabels(owners)}.`)
}
