import type { JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { REPLICATION_STATES, tryParseCid } from '@ipfs-cluster/api'
import type { PageOptions } from '@ipfs-cluster/client'
import { formText } from '../logic/form-text.ts'
import { Data } from '../components/data.tsx'
import { Usage } from '../components/usage.tsx'
import { client } from '../state/api.ts'
import { goTo, linkTo, route } from '../state/route.ts'
import { useLoaded } from '../state/use-loaded.ts'
import { texts } from '../texts/index.ts'
import { PinTable } from './pin-table.tsx'

/** Pins on a page: more than a screen shows, and few enough to be there at once. Only one page is in memory. */
const PAGE_SIZE = 50

/** The pinset, newest first, in pages. */
export function PinsScreen(): JSX.Element {
  const t = texts.value
  const { query } = route.value
  const search = query.get('search') ?? ''
  const replicas = REPLICATION_STATES.find((state) => state === query.get('replicas'))
  const cursor = query.get('cursor') ?? ''
  const selection: PageOptions = {
    order: 'newest',
    limit: PAGE_SIZE,
    ...selectionOf(search),
    ...(replicas && { replicas: [replicas] }),
    ...(cursor !== '' && { cursor })
  }
  const loaded = useLoaded(
    (signal) => client.value.statusPage(0, { signal, ...selection }),
    [client.value, search, replicas, cursor],
    // A selection may read millions of pins.
    { isRenewed: search === '' && replicas === undefined }
  )
  // Statuses have no sizes. These load afterward, so that they do not delay a search.
  const sizes = useLoaded(
    async (signal) => {
      const limit = loaded.value?.items.length ?? 0
      if (limit === 0) return []
      return (await client.value.allocationPage(['all'], { signal, ...selection, limit, size: true })).items
    },
    [loaded.value],
    { isRenewed: false }
  )
  useEffect(() => scrollTo(0, 0), [cursor])
  return (
    <>
      <h1>{t.screens.pins}</h1>
      <Usage />
      <SearchForm search={search} isLoading={loaded.isOutdated === true} />
      {replicas && (
        <p>
          {t.pins.only[replicas]} <a href={linkTo('pins')}>{t.pins.all}</a>
        </p>
      )}
      <Data of={loaded}>
        {({ items, next }) => (
          <>
            {items.length === 0 ? (
              <p class="muted">{t.pins.none}</p>
            ) : (
              <PinTable pins={items} sizes={sizes.value ?? []} />
            )}
            <nav class="pages" aria-label={t.pins.pages}>
              {next !== undefined && (
                <a href={linkTo('pins', '', { search, replicas: replicas ?? '', cursor: next })}>{t.pins.next}</a>
              )}
              {cursor !== '' && (
                <button type="button" onClick={() => history.back()}>
                  {t.pins.back}
                </button>
              )}
              {cursor !== '' && <a href={linkTo('pins', '', { search, replicas: replicas ?? '' })}>{t.pins.first}</a>}
            </nav>
          </>
        )}
      </Data>
    </>
  )
}

function SearchForm({ search, isLoading }: { search: string; isLoading: boolean }): JSX.Element {
  const t = texts.value
  const field = useRef<HTMLInputElement>(null)
  // Set as a property, so that the field keeps the focus when a search begins.
  useEffect(() => {
    if (field.current !== null) field.current.value = search
  }, [search])
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    if (!(event.target instanceof HTMLFormElement)) return
    const text = formText(new FormData(event.target), 'search').trim()
    if (tryParseCid(text) === undefined) goTo('pins', '', { search: text })
    else goTo('pin', text)
  }
  return (
    <form role="search" class="search" onSubmit={submit}>
      <input ref={field} type="search" name="search" aria-label={t.pins.search} placeholder={t.pins.search} />
      <button type="submit">{t.pins.find}</button>
      <span class="loading" role="status">
        {isLoading && t.loading}
      </span>
    </form>
  )
}

/** `key=value` searches the metadata, any other text the names. */
function selectionOf(search: string): PageOptions {
  const [, key, value] = /^([^=\s]+)=(.*)$/.exec(search) ?? []
  if (search === '') return {}
  if (key !== undefined && value !== undefined) return { metadata: { [key]: value } }
  return { name: search, match: 'ipartial' }
}
