import { cidToText, displayName, ownerLabels } from '@ipfs-cluster/api'
import type { PinOwner, SizedPin } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { JSX } from 'preact'
import { Dialog } from '../../components/dialog.tsx'
import { Checkbox } from '../../components/fields.tsx'
import type { BulkRun } from '../../components/lists/bulk-bar.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { counted } from '../../logic/format.ts'
import { can, client } from '../../state/api.ts'
import { notify, notifyWithUndo } from '../../state/notices.ts'
import { undoOf } from '../../state/restore.ts'
import { goTo } from '../../state/route.ts'
import { AffectedAliases } from './alias-uses.tsx'

/** Asks before a pin is removed. */
export function RemovePin({ pin, onClose }: { pin: SizedPin; onClose: () => void }): JSX.Element {
  const submit = async (form: FormData): Promise<void> => {
    const { each, report } = unpinning(form)
    await each(pin)
    report([pin])
    onClose()
    goTo('pins')
  }
  return (
    <Dialog title="Unpin this content?" action="Unpin" isDangerous onSubmit={submit} done={undefined} onClose={onClose}>
      <p>
        <Untrusted text={displayName(pin) || cidToText(pin.cid)} />
      </p>
      {pin.owners && (
        <p>
          <Untrusted
            text={`Unless you remove it for all owners, the content stays pinned for ${ownerLabels(pin.owners)}.`}
          />
        </p>
      )}
      <UnpinFields cids={[pin.cid]} mayHaveOwners={pin.owners !== undefined} />
    </Dialog>
  )
}

/** The consequences of an unpin, and the choice to force it. */
export function UnpinFields({
  cids,
  mayHaveOwners = true
}: {
  cids: readonly CID[]
  mayHaveOwners?: boolean
}): JSX.Element {
  return (
    <>
      <AffectedAliases cids={cids} />
      {mayHaveOwners && can('cluster:write') && (
        <Checkbox label="Also remove it for all users and aliases" name="force" />
      )}
      <p>All peers may delete their replicas. If the trash is enabled, you can restore the pin until then.</p>
    </>
  )
}

/** Submits a form with {@link UnpinFields}. Reports the pins that other owners keep apart from the removed ones. */
export function unpinning(form: FormData): BulkRun<{ readonly cid: CID }> {
  const force = form.has('force')
  const kept = new Map<CID, readonly PinOwner[]>()
  return {
    async each({ cid }) {
      const { owners } = await client.value.unpin(cid, { force })
      if (owners !== undefined && !force) kept.set(cid, owners)
    },
    report(pins) {
      const removed = pins.map(({ cid }) => cid).filter((cid) => !kept.has(cid))
      const subject = pins.length === 1 ? 'The content stays' : counted(kept.size, 'pin stays', 'pins stay')
      if (kept.size > 0) notify(`${subject} pinned for ${ownerLabels([...kept.values()].flat())}.`)
      if (removed.length > 0)
        notifyWithUndo(`${pins.length === 1 ? 'Pin' : counted(removed.length, 'pin')} removed.`, undoOf(removed))
    }
  }
}
