import type { JSX } from 'preact'
import { ageOf } from '../state/ages.ts'
import { silentSince } from '../state/contact.ts'
import { texts } from '../texts/index.ts'

/** Says on every screen that the peer does not respond any more, and how old the data is. */
export function Contact(): JSX.Element {
  const t = texts.value
  return (
    <div role="alert" class="failure contact">
      {silentSince.value !== undefined && `${t.noResponse} ${t.shownAsOf(ageOf(silentSince.value))}`}
    </div>
  )
}
