import type { CountedPinInfo, ShardsVerdict } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { plainText } from '../logic/plain-text.ts'
import { codedStateOf, isSharded, replicasOf } from '../logic/replicas.ts'
import { State } from './state.tsx'

const TONES = { healthy: 'good', degraded: 'warn', unreadable: 'bad' } as const
const SHARD_TONES = { stored: 'good', pending: 'warn', unknown: 'unknown', failed: 'bad' } as const

/** The maximum number of boxes. A pin that is allocated to every peer can have a hundred replicas. */
const MAX_BOXES = 8

/** Shows the replicas of a pin as a row of boxes and as a number. For an erasure-coded pin, shows its state instead. */
export function Replicas({ info, isCoded = false }: { info: CountedPinInfo; isCoded?: boolean }): JSX.Element {
  const replicas = replicasOf(info)
  const there = replicas.filter(({ state }) => state === 'there').length
  const coded = codedStateOf(info) ?? (isCoded && there > 0 ? 'healthy' : undefined)
  if (coded !== undefined) return <State tone={TONES[coded]}>erasure-coded, {coded}</State>
  if (isSharded(info)) return <Shards verdict={info.shards?.state} />
  return (
    <span class="replicas">
      <span aria-hidden="true">
        {replicas
          .toSorted((a, b) => Number(a.state === 'there') - Number(b.state === 'there'))
          .slice(0, MAX_BOXES)
          .toReversed()
          .map(({ peer, peername, state }) => (
            <i key={peer} class={state === 'uncounted' ? 'missing' : state} title={plainText(peername, 40)} />
          ))}
      </span>{' '}
      {there} of {replicas.length}
    </span>
  )
}

/** A listing has no verdict on the shards. */
function Shards({ verdict }: { verdict: ShardsVerdict['state'] | undefined }): JSX.Element {
  if (verdict === undefined) return <>sharded</>
  return <State tone={SHARD_TONES[verdict]}>sharded, {verdict}</State>
}
