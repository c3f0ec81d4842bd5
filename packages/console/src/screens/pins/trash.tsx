import { cidToText, displayName, ownerLabels } from '@ipfs-cluster/api'
import { Trash2 } from 'lucide-preact'
import type { CID } from 'multiformats/cid'
import type { JSX } from 'preact'
import { DialogButton } from '../../components/dialog.tsx'
import { Heading } from '../../components/layout.tsx'
import { ListCard } from '../../components/list-card.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { take } from '../../logic/take.ts'
import { ageInCluster, timeUntil } from '../../state/ages.ts'
import { can, client } from '../../state/api.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { formatBytes } from '../../texts/format.ts'
import { texts } from '../../texts/index.ts'

/** Removed pins that can be restored. */
export function TrashScreen(): JSX.Element {
  const t = texts.value
  const loaded = useLoaded((signal) => take(client.value.trash.list({ signal })), [client.value])
  return (
    <>
      <Heading title={t.screens.trash} lead={t.trash.lead}>
        {can('cluster:write') && (
          <DialogButton label={t.trash.empty} title={t.trash.empty} isDangerous done={t.trash.emptied} onSubmit={empty}>
            <p>{t.trash.emptyMeaning}</p>
          </DialogButton>
        )}
      </Heading>
      <ListCard
        of={loaded}
        icon={Trash2}
        empty={t.trash.none}
        command="trash ls"
        keyOf={({ cid }) => cidToText(cid)}
        columns={[
          [t.pins.name, (entry) => <Untrusted text={displayName(entry) || t.pins.unnamed} max={80} />, 'name'],
          [t.pins.owner, ({ owners }) => <Untrusted text={ownerLabels(owners)} max={40} />],
          [t.size.title, ({ size }) => size > 0 && formatBytes(size), 'number'],
          [t.trash.removed, ({ removed }) => ageInCluster(removed.toMilliseconds())],
          [t.trash.due, ({ due }) => timeUntil(due.toMilliseconds())],
          [t.pins.cid, ({ cid }) => cidToText(cid), 'cid']
        ]}
        actions={
          can('pins:write') &&
          ((entry) => <Restore cid={entry.cid} name={displayName(entry) || cidToText(entry.cid)} />)
        }
      />
    </>
  )
}

function Restore({ cid, name }: { cid: CID; name: string }): JSX.Element {
  const t = texts.value.trash
  const restore = (): Promise<unknown> => client.value.trash.restore(cid)
  return (
    <DialogButton label={t.restore} subject={name} title={t.restoreNamed(name)} done={t.restored} onSubmit={restore}>
      <p>{t.restoreMeaning}</p>
    </DialogButton>
  )
}

async function empty(): Promise<void> {
  const failed = (await client.value.trash.empty('all')).filter(({ error }) => error !== '')
  if (failed.length > 0)
    throw new Error(failed.map((each) => `${each.peername || each.peer}: ${each.error}`).join('; '))
}
