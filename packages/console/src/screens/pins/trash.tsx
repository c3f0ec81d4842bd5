import { cidToText, displayName, ownerLabels } from '@ipfs-cluster/api'
import type { TrashEntry } from '@ipfs-cluster/api'
import type { ListTrashOptions, TrashSummary } from '@ipfs-cluster/client'
import { Trash2 } from 'lucide-preact'
import type { JSX } from 'preact'
import { SilentPeers } from '../../components/contact.tsx'
import { Data } from '../../components/data.tsx'
import { DialogButton } from '../../components/dialog.tsx'
import { Select } from '../../components/fields.tsx'
import { Identifier } from '../../components/identifier.tsx'
import { Card, Empty, Heading, Table } from '../../components/layout.tsx'
import { BulkBar, Names } from '../../components/lists/bulk-bar.tsx'
import type { Bulk } from '../../components/lists/bulk-bar.tsx'
import { PAGE_SIZE, Pages, SearchForm } from '../../components/lists/pages.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { withControls } from '../../logic/controls.ts'
import { counted, formatBytes } from '../../logic/format.ts'
import { take } from '../../logic/take.ts'
import { ageInCluster, timeUntil } from '../../state/ages.ts'
import { can, client } from '../../state/api.ts'
import { notifyRestored, restore } from '../../state/restore.ts'
import { goTo, linkTo, route } from '../../state/route.ts'
import { useSelection } from '../../state/selection.ts'
import { useLoaded } from '../../state/use-loaded.ts'

/** The choices for the age of a removal, in minutes. */
const AGES = [
  ['', 'At any time'],
  ['10', 'In the last 10 minutes'],
  ['60', 'In the last hour'],
  ['1440', 'In the last day']
] as const

const RESTORED =
  'A pin returns with its options and owners. An expiry that has passed is removed. A removed alias returns with its whole history.'

const ACTIONS: Bulk<TrashEntry> = {
  noun: ['pin'],
  labelOf,
  actions: [
    {
      label: 'Restore',
      fields: () => <p>{RESTORED}</p>,
      start: () => ({ each: ({ cid }) => restore(cid), report: ({ length }) => notifyRestored(length) })
    }
  ]
}

interface TrashPage extends TrashSummary {
  readonly entries: readonly TrashEntry[]
}

/** Removed pins that can be restored, the newest first. */
export function TrashScreen(): JSX.Element {
  const { query } = route.value
  const filters = { search: query.get('search') ?? '', minutes: query.get('minutes') ?? '' }
  const cursor = query.get('cursor') ?? ''
  const linkOf = (page: string): string => linkTo('trash', '', { ...filters, cursor: page })
  const selected = { search: filters.search, since: 60_000 * Number(filters.minutes) || undefined }
  const loaded = useLoaded(
    (signal) => loadTrash({ ...selected, limit: PAGE_SIZE, cursor: cursor || undefined, signal }),
    [client.value, linkOf(cursor)]
  )
  const { entries = [], total = 0, silentPeers = [] } = loaded.value ?? {}
  const selection = useSelection(loaded.isOutdated === true ? [] : entries, keyOf)
  const canRestore = can('pins:write')
  const isWhole = linkOf(cursor) === linkTo('trash') && silentPeers.length === 0
  return (
    <>
      <Heading
        title="Trash"
        lead="Peers keep removed pins for the period in cluster.trash_retention, unless they need the disk space."
      >
        {can('cluster:write') && (
          <DialogButton label="Empty trash" title="Empty trash" isDangerous done="Trash emptied." onSubmit={empty}>
            <EmptyEffect />
          </DialogButton>
        )}
      </Heading>
      <Card>
        <div class="toolbar">
          <SearchForm
            label="Name, owner or CID"
            value={filters.search}
            onSearch={(search) => goTo('trash', '', { ...filters, search })}
          />
          <Select
            label="Removed"
            value={filters.minutes}
            choices={AGES}
            onChange={(minutes) => goTo('trash', '', { ...filters, minutes })}
          />
          <span class="muted" role="status">
            {loaded.isOutdated === true ? 'Loading…' : total > 0 && counted(total, 'pin')}
          </span>
        </div>
        <SilentPeers peers={silentPeers} lack="removed pins" />
        {canRestore && (
          <BulkBar
            {...ACTIONS}
            selection={selection}
            all={{ count: total, load: () => take(client.value.trash.list(selected)) }}
          />
        )}
        <Data of={loaded}>
          {({ next }) => (
            <>
              {entries.length === 0 ? (
                <Empty icon={Trash2}>
                  {isWhole ? 'The trash is empty.' : `No ${total > 0 ? 'further ' : ''}removed pins found.`}
                </Empty>
              ) : (
                <Table
                  rows={entries}
                  keyOf={keyOf}
                  columns={[
                    ['Name', (entry) => <Untrusted text={nameOf(entry) || 'unnamed'} max={80} />, 'name'],
                    ['Owner', ({ owners }) => owners.length > 0 && <Untrusted text={ownerLabels(owners)} max={40} />],
                    ['Size', ({ size }) => size > 0 && formatBytes(size), 'number'],
                    ['Removed', ({ removed }) => ageInCluster(removed.toMilliseconds())],
                    ['Deletion', ({ due }) => timeUntil(due.toMilliseconds())],
                    ['CID', ({ cid }) => <Identifier text={cidToText(cid)} isShort />]
                  ]}
                  actions={canRestore && ((entry) => <Restore entry={entry} />)}
                  selecting={canRestore ? { selection, labelOf } : undefined}
                />
              )}
              <Pages cursor={cursor} next={next} linkOf={linkOf} />
            </>
          )}
        </Data>
      </Card>
    </>
  )
}

async function loadTrash(options: ListTrashOptions): Promise<TrashPage> {
  let summary: TrashSummary = { total: 0, silentPeers: [], next: undefined }
  const entries = await take(client.value.trash.list({ ...options, onSummary: (each) => (summary = each) }))
  return { ...summary, entries }
}

function keyOf({ cid }: TrashEntry): string {
  return cidToText(cid)
}

/** The trash does not list the date of a version. */
function nameOf(entry: TrashEntry): string {
  const owner = entry.owners.find(({ alias }) => alias !== '')
  return displayName(entry) || (owner === undefined ? '' : `version of ${owner.alias}`)
}

function labelOf(entry: TrashEntry): string {
  return nameOf(entry) || keyOf(entry)
}

function Restore({ entry }: { entry: TrashEntry }): JSX.Element {
  const name = labelOf(entry)
  return (
    <DialogButton
      label="Restore"
      subject={name}
      title={`Restore ${name}?`}
      done="Pin restored."
      onSubmit={() => restore(entry.cid)}
    >
      <p>{RESTORED}</p>
    </DialogButton>
  )
}

/** Emptying ignores the search, so its dialog reads the whole trash. */
function EmptyEffect(): JSX.Element {
  const loaded = useLoaded((signal) => loadTrash({ limit: PAGE_SIZE, signal }), [client.value])
  return (
    <Data of={loaded}>
      {({ entries, total, silentPeers }) => (
        <>
          <p>
            This permanently deletes the removed pins of all owners: {counted(total, 'pin')}.
            {total > entries.length && ' These are the newest:'}
          </p>
          {total > 0 && <Names label="Removed pins" names={entries.map(labelOf)} />}
          <SilentPeers peers={silentPeers} lack="removed pins" />
        </>
      )}
    </Data>
  )
}

async function empty(): Promise<void> {
  const failed = (await client.value.trash.empty('all')).filter(({ error }) => error !== '')
  if (failed.length > 0)
    throw new Error(failed.map((each) => `${each.peername || each.peer}: ${withControls(each.error)}`).join('; '))
}
