import type { JSX } from 'preact'
import { ageOf } from '../state/ages.ts'
import { silentSince } from '../state/contact.ts'

/** A banner on every screen that reports that the peer has stopped responding, and the age of the data. */
export function Contact(): JSX.Element {
  return (
    <div role="alert" class="failure contact">
      {silentSince.value !== undefined &&
        `Cannot connect to this peer. Restart it, or open the console of another peer. Last update: ${ageOf(silentSince.value)}.`}
    </div>
  )
}
