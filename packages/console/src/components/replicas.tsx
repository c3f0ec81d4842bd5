import type { JSX } from 'preact'
import type { GlobalPinInfo } from '@ipfs-cluster/api'
import { codedStateOf, replicasOf } from '../logic/replicas.ts'
import { texts } from '../texts/index.ts'
import { State } from './state.tsx'

const TONES = { healthy: 'good', degraded: 'warn', unreadable: 'bad' } as const

/** Replicas of a pin as a row of boxes, and as a number. An erasure-coded item has a state instead. */
export function Replicas({ info, isCoded = false }: { info: GlobalPinInfo; isCoded?: boolean }): JSX.Element {
  const replicas = replicasOf(info)
  const there = replicas.filter(({ state }) => state === 'there').length
  const coded = codedStateOf(info) ?? (isCoded && there > 0 ? 'healthy' : undefined)
  if (coded !== undefined) return <State tone={TONES[coded]}>{texts.value.coded.states[coded]}</State>
  return (
    <span class="replicas">
      <span aria-hidden="true">
        {replicas.map(({ peer, peername, state }) => (
          <i key={peer} class={state} title={peername} />
        ))}
      </span>{' '}
      {texts.value.replicasOf(there, replicas.length)}
    </span>
  )
}
