import { isHeld } from '@ipfs-cluster/api'
import type { CodedShardInfo, CodedStatusInfo, ExplainedPinInfo, PeerId } from '@ipfs-cluster/api'
import { HardDrive } from 'lucide-preact'
import type { CID } from 'multiformats/cid'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { Notes } from '../../components/layout.tsx'
import { PeerName } from '../../components/peer-name.tsx'
import { State } from '../../components/state.tsx'
import type { Tone } from '../../components/state.tsx'
import { counted } from '../../logic/format.ts'
import { STATUS_LABELS } from '../../logic/labels.ts'
import { replicasOf } from '../../logic/replicas.ts'
import { can, client } from '../../state/api.ts'
import { usePeerNames } from '../../state/names.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { CodedState } from '../overview/coded-at-risk.tsx'
import { RebuildShards } from '../overview/remedies.tsx'
import { Reasons } from './pin-peers.tsx'

const REPLICA_TONES = { there: 'good', busy: 'busy', failed: 'bad', missing: 'bad', uncounted: 'warn' } as const
const SHARD_TONES: Readonly<Record<string, Tone>> = {
  healthy: 'good',
  repairing: 'busy',
  suspect: 'unknown',
  reduced: 'warn',
  lost: 'bad'
}

/** The maximum number of shards on a peer's tile. Shards with a problem come first. */
const MAX_SHARDS = 24

/** The replicas of a pin on their peers, each with the reason if it is not stored yet. */
export function ReplicaPlacement({ info }: { info: ExplainedPinInfo }): JSX.Element {
  const names = usePeerNames()
  return (
    <div class="tiles">
      {replicasOf(info).map(({ peer, peername, state, note }) => {
        const entry = info.peerMap[peer]
        return (
          <div key={peer} class={`tile ${REPLICA_TONES[state]}`}>
            <b>
              <HardDrive size={16} aria-hidden="true" />{' '}
              <PeerName id={peer} name={peername || (names.get(peer) ?? '')} />
            </b>
            <State tone={REPLICA_TONES[state]}>{STATUS_LABELS[entry?.status ?? 'cluster_error']}</State>
            {entry && <Reasons entry={entry} />}
            {note && <span class="hint">Not counted: {note}.</span>}
          </div>
        )
      })}
    </div>
  )
}

/** The shards of an erasure-coded pin on their peers. */
export function ShardPlacement({ cid }: { cid: CID }): JSX.Element {
  const loaded = useLoaded((signal) => client.value.codedStatus(cid, { signal }), [client.value])
  return (
    <Data of={loaded}>
      {(status) => (
        <>
          <div class="buttons">
            <span>
              {status.data} data and {status.parity} parity shards per group
            </span>
            <CodedState pin={status} />
            {can('cluster:write') && status.shards.some(({ state }) => state === 'lost' || state === 'reduced') && (
              <RebuildShards cid={cid} />
            )}
          </div>
          <div class="tiles">
            {[...shardsByPeer(status)].map(([peer, placed]) => (
              <Holder key={peer} placed={placed} />
            ))}
          </div>
          <p class="hint">D: data shard. P: parity shard. I: index shard, which lists the blocks of its group.</p>
        </>
      )}
    </Data>
  )
}

type Placed = {
  readonly shard: CodedShardInfo
  readonly holder: CodedShardInfo['holders'][number]
  readonly tone: Tone
}

function shardsByPeer({ shards }: CodedStatusInfo): Map<PeerId, Placed[]> {
  const placed = shards.flatMap((shard) =>
    shard.holders.map((holder): Placed => {
      if (isHeld(holder) && holder.damaged === 0) return { shard, holder, tone: 'good' }
      if (holder.status === 'down') return { shard, holder, tone: 'bad' }
      const tone = SHARD_TONES[shard.state] ?? 'unknown'
      return { shard, holder, tone: tone === 'good' ? 'unknown' : tone }
    })
  )
  return Map.groupBy(
    placed.toSorted((a, b) => a.holder.peername.localeCompare(b.holder.peername)),
    ({ holder }) => holder.peer
  )
}

function Holder({ placed }: { placed: readonly Placed[] }): JSX.Element | null {
  const sorted = placed.toSorted((a, b) => Number(a.tone === 'good') - Number(b.tone === 'good'))
  const [worst] = sorted
  if (worst === undefined) return null
  const { peer, peername, domain, status, detail } = worst.holder
  const stored = placed.filter(({ tone }) => tone === 'good').length
  return (
    <div class={`tile ${worst.tone}`}>
      <b>
        <HardDrive size={16} aria-hidden="true" /> <PeerName id={peer} name={peername} />
      </b>
      <div class="shards" aria-hidden="true">
        {sorted.slice(0, MAX_SHARDS).map(({ shard: { kind, group, index }, tone }) => (
          <i key={`${group}.${index}`} class={`${kind} ${tone}`}>
            {kind.charAt(0).toUpperCase()}
          </i>
        ))}
      </div>
      <State tone={worst.tone}>
        {status === 'down' ? status : `${stored} of ${counted(placed.length, 'shard')} stored`}
      </State>
      <Notes lines={[domain, worst.tone === 'good' ? '' : detail]} />
    </div>
  )
}
