import type { JSX } from 'preact'
import { ageOf } from '../state/ages.ts'
import { silentSince } from '../state/contact.ts'

/** Says on every screen that the peer does not respond any more, and how old the data is. */
export function Contact(): JSX.Element {
  return (
    <div role="alert" class="failure contact">
      {silentSince.value !== undefined &&
        `${'Cannot connect to this peer. Restart it, or open the console of another peer.'} ${`Last update: ${ageOf(silentSince.value)}.`}`}
    </div>
  )
}
