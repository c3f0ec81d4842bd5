import { cidToText, displayName, ownerLabels } from '@ipfs-cluster/api'
import type { PinOwner } from '@ipfs-cluster/api'
import { Trash2 } from 'lucide-preact'
import type { CID } from 'multiformats/cid'
import type { JSX } from 'preact'
import { DialogButton } from '../../components/dialog.tsx'
import { Identifier } from '../../components/identifier.tsx'
import { Heading } from '../../components/layout.tsx'
import { ListCard } from '../../components/list-card.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { formatBytes } from '../../logic/format.ts'
import { take } from '../../logic/take.ts'
import { ageInCluster, timeUntil } from '../../state/ages.ts'
import { can, client } from '../../state/api.ts'
import { notifyOfWarning } from '../../state/notices.ts'
import { useLoaded } from '../../state/use-loaded.ts'

/** Removed pins that can be restored. */
export function TrashScreen(): JSX.Element {
  const loaded = useLoaded((signal) => take(client.value.trash.list({ signal })), [client.value])
  return (
    <>
      <Heading
        title="Trash"
        lead="Peers keep removed pins for the period in cluster.trash_retention, unless they need the disk space."
      >
        {can('cluster:write') && (
          <DialogButton label="Empty trash" title="Empty trash" isDangerous done="Trash emptied." onSubmit={empty}>
            <p>This permanently deletes the removed pins of all owners.</p>
          </DialogButton>
        )}
      </Heading>
      <ListCard
        of={loaded}
        icon={Trash2}
        empty="The trash is empty."
        command="trash ls"
        keyOf={({ cid }) => cidToText(cid)}
        columns={[
          [
            'Name',
            (entry) => <Untrusted text={displayName(entry) || versionOf(entry.owners) || 'unnamed'} max={80} />,
            'name'
          ],
          ['Owner', ({ owners }) => <Untrusted text={ownerLabels(owners)} max={40} />],
          ['Size', ({ size }) => size > 0 && formatBytes(size), 'number'],
          ['Removed', ({ removed }) => ageInCluster(removed.toMilliseconds())],
          ['Deletion', ({ due }) => timeUntil(due.toMilliseconds())],
          ['CID', ({ cid }) => <Identifier text={cidToText(cid)} isShort />]
        ]}
        actions={
          can('pins:write') &&
          ((entry) => <Restore cid={entry.cid} name={displayName(entry) || cidToText(entry.cid)} />)
        }
      />
    </>
  )
}

/** The trash does not list the date of a version. */
function versionOf(owners: readonly PinOwner[] = []): string | undefined {
  const owner = owners.find(({ alias }) => alias !== '')
  return owner && `version of ${owner.alias}`
}

function Restore({ cid, name }: { cid: CID; name: string }): JSX.Element {
  const restore = async (): Promise<void> => notifyOfWarning(await client.value.trash.restore(cid))
  return (
    <DialogButton label="Restore" subject={name} title={`Restore ${name}?`} done="Pin restored." onSubmit={restore}>
      <p>
        The pin returns with its options and owners. An expiry that has passed is removed. A removed alias returns with
        its whole history.
      </p>
    </DialogButton>
  )
}

async function empty(): Promise<void> {
  const failed = (await client.value.trash.empty('all')).filter(({ error }) => error !== '')
  if (failed.length > 0)
    throw new Error(failed.map((each) => `${each.peername || each.peer}: ${each.error}`).join('; '))
}
