import { cidToText, POLICY_KEY, REPLICATION_STATES, tryParseCidOrRootPath } from '@ipfs-cluster/api'
import type { GlobalPinInfo } from '@ipfs-cluster/api'
import type { Page, PageOptions } from '@ipfs-cluster/client'
import { Inbox } from 'lucide-preact'
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { Data } from '../../components/data.tsx'
import { choicesOf, Select } from '../../components/fields.tsx'
import type { Choices } from '../../components/fields.tsx'
import { Card, Empty, Heading } from '../../components/layout.tsx'
import { peerLabel } from '../../components/peer-name.tsx'
import { Usage } from '../../components/usage.tsx'
import { formText } from '../../logic/form-text.ts'
import { formatCount } from '../../logic/format.ts'
import { take } from '../../logic/take.ts'
import { can, client } from '../../state/api.ts'
import { loadFailures } from '../../state/failures.ts'
import { usePeerNames, usePolicyNames, useUserNames } from '../../state/names.ts'
import { goTo, linkTo, route } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { BulkActions, useSelection } from './bulk-actions.tsx'
import { PinTable } from './pin-table.tsx'

const STATE_FILTERS = {
  failed: 'Failed',
  unavailable: 'Unavailable',
  under_replicated: 'Under-replicated',
  reduced: 'Fewer replicas than desired',
  never_stored: 'Not fetched yet',
  uncertain: 'Unknown'
}

/**
 * The number of pins on a page: more than a screen shows, and few enough to load quickly. Only one page is in memory.
 */
const PAGE_SIZE = 50

const FILTERS = ['search', 'state', 'peer', 'owner', 'policy'] as const
type Filters = Readonly<Record<(typeof FILTERS)[number], string>>

/** The pinset, newest first, in pages. */
export function PinsScreen(): JSX.Element {
  const { query } = route.value
  const filters = Object.fromEntries(FILTERS.map((name) => [name, query.get(name) ?? ''])) as Filters
  const isFiltered = Object.values(filters).some((value) => value !== '')
  const cursor = query.get('cursor') ?? ''
  const place = linkTo('pins', '', { ...filters, cursor })
  const options = { ...pageOptionsOf(filters), ...(cursor !== '' && { cursor }) }
  // Shards have their own peers and states, so these filters include them.
  const hideShards = filters.state === '' && filters.peer === ''
  // A filter may read millions of pins, so its result is reloaded only after an action.
  const [actions, setActions] = useState(0)
  const loaded = useLoaded(
    async (signal): Promise<Page<GlobalPinInfo>> =>
      filters.state === 'failed'
        ? loadFailedPage(signal)
        : client.value.statusPage(0, { signal, ...options, hideShards }),
    [client.value, place, actions],
    { isRenewed: !isFiltered }
  )
  // Statuses include no sizes or owners. A second request loads them afterward, so that they do not delay a search.
  const sizes = useLoaded(
    async (signal) => {
      const pins = loaded.value?.items ?? []
      if (pins.length === 0 || filters.state === 'failed') return []
      return (
        await client.value.allocationPage(hideShards ? ['pin', 'meta-pin'] : ['all'], {
          signal,
          ...options,
          limit: pins.length,
          size: true,
          owners: true
        })
      ).items
    },
    [loaded.value],
    { isRenewed: false }
  )
  const selection = useSelection(place)
  // The rows of an owner are pin requests, but the actions of an operator change the pin that all owners share.
  const canSelect = can('pins:write') && filters.owner === ''
  useEffect(() => scrollTo(0, 0), [cursor])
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
          <SearchForm filters={filters} />
          {can('cluster:read') && <FilterFields filters={filters} />}
          {isFiltered && <a href={linkTo('pins')}>Show all pins</a>}
          <span class="loading" role="status">
            {loaded.isOutdated === true && 'Loading…'}
          </span>
        </div>
        {canSelect && <BulkActions selection={selection} onDone={() => setActions((count) => count + 1)} />}
        <Data of={loaded}>
          {({ items, next }) => (
            <>
              {items.length === 0 ? (
                <Empty icon={Inbox}>
                  {isFiltered || cursor !== ''
                    ? 'No pins found.'
                    : 'There are no pins yet. Upload a file, or pin content by its CID.'}
                </Empty>
              ) : (
                <PinTable
                  pins={items}
                  sizes={filters.state === 'failed' ? undefined : (sizes.value ?? [])}
                  owner={filters.owner}
                  selection={canSelect ? selection : undefined}
                />
              )}
              {filters.state === 'failed' && items.length === PAGE_SIZE && (
                <p class="hint">Showing the first {formatCount(PAGE_SIZE)} failed pins.</p>
              )}
              <nav class="pages" aria-label="Pages">
                {next !== undefined && (
                  <a class="button" href={linkTo('pins', '', { ...filters, cursor: next })}>
                    Next page
                  </a>
                )}
                {cursor !== '' && (
                  <button type="button" onClick={() => history.back()}>
                    Back
                  </button>
                )}
                {cursor !== '' && <a href={linkTo('pins', '', filters)}>First page</a>}
              </nav>
            </>
          )}
        </Data>
      </Card>
    </>
  )
}

/**
 * Loads the failed pins. A listing by status includes only the peers that failed, so a second request loads the
 * complete statuses.
 */
async function loadFailedPage(signal: AbortSignal): Promise<Page<GlobalPinInfo>> {
  const cids = (await loadFailures(signal, PAGE_SIZE)).map(({ cid }) => cid)
  return { items: cids.length === 0 ? [] : await take(client.value.statusOf(cids, { signal })) }
}

function SearchForm({ filters }: { filters: Filters }): JSX.Element {
  const field = useRef<HTMLInputElement>(null)
  // The value is set as a property, so that the field keeps the focus when a search begins.
  useEffect(() => {
    if (field.current !== null) field.current.value = filters.search
  }, [filters.search])
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    if (!(event.target instanceof HTMLFormElement)) return
    const search = formText(new FormData(event.target), 'search').trim()
    const cid = tryParseCidOrRootPath(search)
    const searchNames = (): void => setFilter(filters, 'search', search)
    if (cid === undefined) searchNames()
    // A pin can be named after another CID, so a CID that is not pinned is searched as a name.
    else void client.value.allocation(cid).then(() => goTo('pin', cidToText(cid)), searchNames)
  }
  return (
    <form role="search" class="search" onSubmit={submit}>
      <input
        ref={field}
        type="search"
        name="search"
        aria-label="Name, CID or meta:key=value"
        placeholder="Name, CID or meta:key=value"
      />
      <button type="submit">Search</button>
    </form>
  )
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

/** Clears the filters that the peer cannot combine with the new one. */
function setFilter(filters: Filters, name: keyof Filters, value: string): void {
  const next = { ...filters, [name]: value }
  if (name === 'state' && value === 'failed') goTo('pins', '', { state: value })
  else if (name === 'state') goTo('pins', '', { ...next, ...(value !== '' && { owner: '' }) })
  else goTo('pins', '', { ...next, ...((next.state === 'failed' || name === 'owner') && { state: '' }) })
}

/** A search for `meta:key=value` matches the metadata, and any other search the names, which may contain `=`. */
function pageOptionsOf({ search, state, peer, owner, policy }: Filters): PageOptions {
  const [, key, value = ''] = /^meta:(\s*[^=\s][^=]*)=(.*\S.*)$/.exec(search) ?? []
  const replicas = REPLICATION_STATES.filter((each) => each === state)
  return {
    order: 'newest',
    limit: PAGE_SIZE,
    metadata: { ...(key !== undefined && { [key]: value }), ...(policy !== '' && { [POLICY_KEY]: policy }) },
    ...(key === undefined && search.trim() !== '' && { name: search, match: 'ipartial' }),
    ...(replicas.length > 0 && { replicas }),
    ...(peer !== '' && { peer }),
    ...(owner !== '' && { owner })
  }
}
