import type { JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { formText } from '../../logic/form-text.ts'
import { refresh } from '../../state/live.ts'

/** The number of rows on a page: more than a screen shows, and few enough to load quickly. */
export const PAGE_SIZE = 50

/** The link to the previous page by the link to a page. A cursor leads only forward. */
const previousPages = new Map<string, string>()

interface PagesProps {
  /** Empty on the first page. */
  readonly cursor: string
  readonly next: string | undefined
  readonly linkOf: (cursor: string) => string
}

/** Links to the pages of a list that the peer divides. A page that was opened by its URL has no known previous one. */
export function Pages({ cursor, next, linkOf }: PagesProps): JSX.Element {
  useEffect(() => void scrollTo(0, 0), [cursor])
  const previous = previousPages.get(linkOf(cursor))
  return (
    <nav class="pages" aria-label="Pages">
      {previous !== undefined && (
        <a class="button" href={previous}>
          Previous page
        </a>
      )}
      {next !== undefined && next !== cursor && (
        <a
          key="next"
          class="button"
          href={linkOf(next)}
          onClick={() => previousPages.set(linkOf(next), linkOf(cursor))}
        >
          Next page
        </a>
      )}
      {cursor !== '' && <a href={linkOf('')}>First page</a>}
    </nav>
  )
}

interface SearchFormProps {
  readonly label: string
  /** The current search. */
  readonly value: string
  readonly onSearch: (text: string) => void
}

/** The search of a list that the peer divides. Repeating a search reloads its result. */
export function SearchForm({ label, value, onSearch }: SearchFormProps): JSX.Element {
  const field = useRef<HTMLInputElement>(null)
  // The value is set as a property, so that the field keeps the focus when a search begins.
  useEffect(() => {
    if (field.current !== null) field.current.value = value
  }, [value])
  return (
    <form
      role="search"
      class="search"
      onSubmit={(event) => {
        event.preventDefault()
        const text = formText(new FormData(event.currentTarget), 'search').trim()
        if (text === value) refresh()
        onSearch(text)
      }}
    >
      <input ref={field} type="search" name="search" aria-label={label} placeholder={label} />
      <button type="submit">Search</button>
    </form>
  )
}
