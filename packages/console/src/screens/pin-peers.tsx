import type { JSX } from 'preact'
import { plainReason } from '@ipfs-cluster/api'
import type { ExplainedPinInfo, PeerId, PinInfoShort, TrackerStatus } from '@ipfs-cluster/api'
import { formatCount } from '../texts/format.ts'
import { PeerName } from '../components/peer-name.tsx'
import { State } from '../components/state.tsx'
import type { Tone } from '../components/state.tsx'
import { Untrusted } from '../components/untrusted.tsx'
import { timeUntil } from '../state/ages.ts'
import { can } from '../state/api.ts'
import { texts } from '../texts/index.ts'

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
  const t = texts.value
  const verdicts = new Map(allocation?.peers.map((verdict) => [verdict.peer, verdict]))
  const isConcerned = (peer: PeerId): boolean =>
    allocations === null || allocations.length === 0 || allocations.includes(peer)
  const peers = Object.entries(peerMap).sort(([, a], [, b]) => a.peername.localeCompare(b.peername))
  return (
    <table class="wide">
      <thead>
        <tr>
          <th>{t.peers.name}</th>
          <th>{t.peers.state}</th>
          {can('cluster:read') && <th>{t.pin.why}</th>}
        </tr>
      </thead>
      <tbody>
        {peers.map(([peer, entry]) => (
          <tr key={peer}>
            <td data-label={t.peers.name}>
              <PeerName id={peer} name={entry.peername} />
            </td>
            <td data-label={t.peers.state}>
              <State tone={isConcerned(peer) ? TONES[entry.status] : 'unknown'}>{t.statuses[entry.status]}</State>
              {!EVIDENT.includes(entry.status) && <Reasons entry={entry} />}
            </td>
            {can('cluster:read') && (
              <td data-label={t.pin.why}>
                <Verdict text={verdicts.get(peer)?.text ?? ''} />
              </td>
            )}
          </tr>
        ))}
      </tbody>
    </table>
  )
}

/** Why the allocator chose a peer or not: a sentence, then the metrics in brackets. */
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

/** What the pin waits for on a peer, and its last error. */
function Reasons({ entry: { detail, error } }: { entry: PinInfoShort }): JSX.Element {
  const t = texts.value.pin
  const lines = [detail?.reason ?? '', plainReason(error)]
  if (detail !== undefined && detail.lastError !== error) lines.push(plainReason(detail.lastError))
  if (detail !== undefined && detail.blocks > 0) lines.push(t.blocks(formatCount(detail.blocks)))
  if (detail?.nextTry.isZero === false) lines.push(t.nextTry(timeUntil(detail.nextTry.toMilliseconds())))
  return (
    <>
      {lines
        .filter((line) => line !== '')
        .map((line) => (
          <div key={line} class="note">
            <Untrusted text={line} max={1000} />
          </div>
        ))}
    </>
  )
}
