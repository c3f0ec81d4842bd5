import type { JSX } from 'preact'
import type { GlobalPinInfo } from '@ipfs-cluster/api'
import { codedStateOf, copiesOf } from '../logic/copies.ts'
import { texts } from '../texts/index.ts'
import { State } from './state.tsx'

const TONES = { healthy: 'good', degraded: 'warn', unreadable: 'bad' } as const

/** Replicas of a pin as a row of boxes, and as a number. An erasure-coded item has a state instead. */
export function Copies({ info, isCoded = false }: { info: GlobalPinInfo; isCoded?: boolean }): JSX.Element {
  const copies = copiesOf(info)
  const there = copies.filter(({ state }) => state === 'there').length
  const coded = codedStateOf(info) ?? (isCoded && there > 0 ? 'healthy' : undefined)
  if (coded !== undefined) return <State tone={TONES[coded]}>{texts.value.coded.states[coded]}</State>
  return (
    <span class="copies">
      <span aria-hidden="true">
        {copies.map(({ peer, peername, state }) => (
          <i key={peer} class={state} title={peername} />
        ))}
      </span>{' '}
      {texts.value.copiesOf(there, copies.length)}
    </span>
  )
}
