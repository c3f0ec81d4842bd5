import { cidToText, displayName, tryParseCidOrRootPath } from '@ipfs-cluster/api'
import { Inbox } from 'lucide-preact'
import type { JSX } from 'preact'
import { SilentPeers } from '../../components/contact.tsx'
import { Data } from '../../components/data.tsx'
import { choicesOf, Select } from '../../components/fields.tsx'
import type { Choices } from '../../components/fields.tsx'
import { Card, Empty, Heading } from '../../components/layout.tsx'
import { BulkBar } from '../../components/lists/bulk-bar.tsx'
import { Pages, SearchForm } from '../../components/lists/pages.tsx'
import { peerLabel } from '../../components/peer-name.tsx'
import { Usage } from '../../components/usage.tsx'
import { can, client } from '../../state/api.ts'
import { usePeerNames, usePolicyNames, useSilentPeers, useUserNames } from '../../state/names.ts'
import { goTo, linkTo, route } from '../../state/route.ts'
import { useSelection } from '../../state/selection.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import type { Loaded } from '../../state/use-loaded.ts'
import { PIN_ACTIONS } from './bulk-actions.tsx'
import type { SelectedPin } from './bulk-actions.tsx'
import { FILTERS, hidesShards, loadPins } from './pin-search.ts'
import type { Filters, PinPage } from './pin-search.ts'
import { PinTable } from './pin-table.tsx'

const STATE_FILTERS = {
  failed: 'Failed',
  unavailable: 'Unavailable',
  under_replicated: 'Under-replicated',
  reduced: 'Fewer replicas than desired',
  never_stored: 'Not fetched yet',
  uncertain: 'Unknown'
}

/** The pinset, newest first, in pages. */
export function PinsScreen(): JSX.Element {
  const { query } = route.value
  const filters = Object.fromEntries(FILTERS.map((name) => [name, query.get(name) ?? ''])) as Filters
  const isFiltered = Object.values(filters).some((value) => value !== '')
  const cursor = query.get('cursor') ?? ''
  const linkOf = (page: string): string => linkTo('pins', '', { ...filters, cursor: page })
  const keys = [client.value, linkOf(cursor)]
  const complete = useLoaded((signal) => loadPins(filters, { cursor, signal }), keys)
  const quick = useLoaded(
    async (signal) => (filters.state === 'failed' ? loadPins(filters, { cursor, signal, isQuick: true }) : undefined),
    keys,
    { pause: Infinity }
  )
  const isPartial = !hasArrived(complete) && complete.error === undefined && hasArrived(quick)
  const loaded: Loaded<PinPage> = isPartial ? { value: quick.value } : complete
  const { items: pins = [], options } = loaded.value ?? {}
  // Statuses include no sizes or owners. A second request loads them afterward, so that they do not delay a search.
  const { value: sizes = [] } = useLoaded(
    async (signal) => {
      if (pins.length === 0 || options === undefined) return []
      const details = { ...options, signal, limit: pins.length, size: true, owners: true }
      return (await client.value.allocationPage(hidesShards(filters) ? ['pin', 'meta-pin'] : ['all'], details)).items
    },
    [loaded.value],
    { pause: Infinity }
  )
  const rows = pins.map(({ cid, name }): SelectedPin => {
    const { owners } = sizes.find((each) => each.cid.equals(cid)) ?? {}
    return { cid, owners, name: displayName({ name, owners }) }
  })
  const selection = useSelection(loaded.isOutdated === true ? [] : rows, ({ cid }) => cidToText(cid))
  const silent = useSilentPeers()
  // The rows of an owner are pin requests, but the actions of an operator change the pin that all owners share.
  const canSelect = can('pins:write') && filters.owner === ''
  return (
    <>
      <Heading title="Pins">
        {can('pins:write') && (
          <a class="button main" href={linkTo('add')}>
            Add content
          </a>
        )}
      </Heading>
      <Usage />
      <Card>
        <div class="toolbar">
          <SearchForm
            label="Name, CID or meta:key=value"
            value={filters.search}
            onSearch={(text) => search(filters, text)}
          />
          {can('cluster:read') && <FilterFields filters={filters} />}
          {isFiltered && <a href={linkTo('pins')}>Show all pins</a>}
          <span class="loading" role="status">
            {isPartial ? 'Checking whether the IPFS nodes have lost pins…' : loaded.isOutdated === true && 'Loading…'}
          </span>
        </div>
        {filters.state === 'failed' && <SilentPeers peers={silent} lack="failed pins" />}
        {canSelect && <BulkBar {...PIN_ACTIONS} selection={selection} />}
        <Data of={loaded}>
          {({ items, next }) => (
            <>
              {items.length === 0 ? (
                <Empty icon={Inbox}>
                  {isFiltered || cursor !== ''
                    ? `No pins found${isPartial ? ' so far' : ''}.`
                    : 'There are no pins yet. Upload a file, or pin content by its CID.'}
                </Empty>
              ) : (
                <PinTable
                  pins={items}
                  sizes={options && sizes}
                  owner={filters.owner}
                  selection={canSelect ? selection : undefined}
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

function hasArrived({ value, isOutdated }: Loaded<unknown>): boolean {
  return value !== undefined && isOutdated !== true
}

function search(filters: Filters, text: string): void {
  const cid = tryParseCidOrRootPath(text)
  const searchNames = (): void => setFilter(filters, 'search', text)
  if (cid === undefined) searchNames()
  // A pin can be named after another CID, so a CID that is not pinned is searched as a name.
  else void client.value.allocation(cid).then(() => goTo('pin', cidToText(cid)), searchNames)
}

function FilterFields({ filters }: { filters: Filters }): JSX.Element {
  const peers = usePeerNames()
  const users = useUserNames()
  const policies = usePolicyNames()
  const any = ['', 'Any'] as const
  const select = (name: keyof Filters, label: string, choices: Choices): JSX.Element | false =>
    (choices.length > 0 || filters[name] !== '') && (
      <Select
        label={label}
        value={filters[name]}
        choices={[any, ...choices]}
        onChange={(value) => setFilter(filters, name, value)}
      />
    )
  return (
    <>
      {select('state', 'State', Object.entries(STATE_FILTERS))}
      {select(
        'peer',
        'Peer',
        Array.from(peers, ([id, name]) => [id, peerLabel(id, name)])
      )}
      {select('owner', 'Owner', choicesOf(users))}
      {select('policy', 'Policy', choicesOf(policies))}
    </>
  )
}

/** The peer cannot combine a state with an owner, so each of the two clears the other. */
function setFilter(filters: Filters, name: keyof Filters, value: string): void {
  const cleared = value === '' ? {} : { ...(name === 'state' && { owner: '' }), ...(name === 'owner' && { state: '' }) }
  goTo('pins', '', { ...filters, ...cleared, [name]: value })
}
