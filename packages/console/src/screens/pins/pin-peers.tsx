import { plainReason } from '@ipfs-cluster/api'
import type { ExplainedPinInfo, PeerId, PinInfoShort, TrackerStatus } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Notes, Table } from '../../components/layout.tsx'
import { PeerName } from '../../components/peer-name.tsx'
import { State } from '../../components/state.tsx'
import type { Tone } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { formatCount } from '../../logic/format.ts'
import { STATUS_LABELS } from '../../logic/labels.ts'
import { timeUntil } from '../../state/ages.ts'

const TONES: Readonly<Record<TrackerStatus, Tone>> = {
  undefined: 'unknown',
  cluster_error: 'bad',
  pin_error: 'bad',
  unpin_error: 'bad',
  pinned: 'good',
  pinning: 'busy',
  unpinning: 'busy',
  unpinned: 'unknown',
  remote: 'unknown',
  pin_queued: 'busy',
  unpin_queued: 'busy',
  sharded: 'good',
  unexpectedly_unpinned: 'bad'
}

/** Statuses that need no reason. */
const EVIDENT: readonly TrackerStatus[] = ['pinned', 'remote', 'cluster_error']

/** State of a pin on each peer, and why the allocator chose this peer or not. */
export function PinPeers({ info: { peerMap, allocations, allocation } }: { info: ExplainedPinInfo }): JSX.Element {
  const verdicts = new Map(allocation?.peers.map((verdict) => [verdict.peer, verdict]))
  const isConcerned = (peer: PeerId): boolean =>
    allocations === null || allocations.length === 0 || allocations.includes(peer)
  const peers = Object.entries(peerMap).sort(([, a], [, b]) => a.peername.localeCompare(b.peername))
  return (
    <Table
      rows={peers}
      keyOf={([peer]) => peer}
      columns={[
        ['Peer', ([peer, { peername }]) => <PeerName id={peer} name={peername} />],
        [
          'State',
          ([peer, { status }]) => (
            <State tone={isConcerned(peer) ? TONES[status] : 'unknown'}>{STATUS_LABELS[status]}</State>
          )
        ],
        ['Reason', ([peer]) => <Verdict text={verdicts.get(peer)?.text ?? ''} />]
      ]}
    />
  )
}

/** Shows why the allocator chose or rejected a peer: a sentence, then the metrics in parentheses. */
function Verdict({ text }: { text: string }): JSX.Element {
  const [, sentence = text, metrics = ''] = /^(.*?) (\(.*\))$/.exec(text) ?? []
  return (
    <>
      <Untrusted text={sentence} max={300} />{' '}
      <span class="muted">
        <Untrusted text={metrics} max={300} />
      </span>
    </>
  )
}

/** Shows why a pin is waiting on a peer, and its last error. */
export function Reasons({ entry: { status, detail, error } }: { entry: PinInfoShort }): JSX.Element | null {
  if (EVIDENT.includes(status)) return null
  const lines = [detail?.reason ?? '', plainReason(error)]
  if (detail !== undefined && detail.lastError !== error) lines.push(plainReason(detail.lastError))
  if (detail !== undefined && detail.blocks > 0) lines.push(`${formatCount(detail.blocks)} blocks so far`)
  if (detail?.nextTry.isZero === false) lines.push(`next attempt ${timeUntil(detail.nextTry.toMilliseconds())}`)
  return <Notes lines={lines} />
}
