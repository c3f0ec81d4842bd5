import type { Overview, PeerOverview } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Bar } from '../../components/bar.tsx'
import { Data } from '../../components/data.tsx'
import { Card, Table } from '../../components/layout.tsx'
import { peerFigures, PeerState } from '../../components/peer-figures.tsx'
import { PeerName } from '../../components/peer-name.tsx'
import { peerTone } from '../../components/peer-tone.ts'
import { State } from '../../components/state.tsx'
import type { Tone } from '../../components/state.tsx'
import { Trends } from '../../components/trends.tsx'
import { capacityOf } from '../../logic/topology.ts'
import { pinsByHealth, verdictOf } from '../../logic/verdict.ts'
import type { Health, Verdict } from '../../logic/verdict.ts'
import { ageOf } from '../../state/ages.ts'
import { can, client } from '../../state/api.ts'
import { clockOffset } from '../../state/clock.ts'
import { silentSince } from '../../state/contact.ts'
import { linkTo } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { formatBytes, formatCount, formatDuration, formatShare } from '../../texts/format.ts'
import { texts } from '../../texts/index.ts'
import { Loss, useLosses } from '../peers/loss.tsx'
import { Checks } from './checks.tsx'
import { Timeline } from './timeline.tsx'
import { Work } from './work.tsx'

const TONES: Readonly<Record<Verdict['kind'], Tone>> = {
  empty: 'unknown',
  safe: 'good',
  reduced: 'warn',
  uncertain: 'unknown',
  atRisk: 'bad',
  unavailable: 'bad'
}

/** Peers in the summary. Those with a problem come first. */
const MAX_PEERS = 8

/** Whether the data is safe, what is wrong, and what is running. */
export function OverviewScreen(): JSX.Element {
  const loaded = useLoaded((signal) => client.value.overview({ signal }), [client.value])
  return (
    <Data of={loaded}>
      {(overview) => (
        <>
          <Answer overview={overview} at={loaded.at ?? 0} />
          <div class="columns">
            <PinHealth overview={overview} />
            <Capacity overview={overview} />
          </div>
          <Checks peers={overview.peers} />
          <Trends />
          <div class="columns">
            <Work peers={overview.peers} />
            <Timeline />
          </div>
          <PeerSummary overview={overview} />
        </>
      )}
    </Data>
  )
}

function Answer({ overview, at }: { overview: Overview; at: number }): JSX.Element {
  const t = texts.value
  const verdict = verdictOf(overview)
  const tone = silentSince.value === undefined ? TONES[verdict.kind] : 'unknown'
  const up = overview.peers.filter(({ state }) => state === 'up').length
  const { bytes = 0, unknown = 0 } = overview.size ?? {}
  return (
    <header class={`answer card ${tone}`}>
      <div>
        <h1>
          <State tone={tone}>
            {verdict.kind === 'empty' ? t.verdicts.empty : t.verdicts[verdict.kind](verdict.pins)}
          </State>
        </h1>
        <p>
          {t.overview.peersUp(up, overview.peers.length)}
          {bytes > 0 && ` · ${t.size.total(formatBytes(bytes))}`}
          {unknown > 0 && ` · ${t.size.unknownPins(unknown)}`}
          <span class="muted"> · {t.asOf(ageOf(at))}</span>
        </p>
        {clockOffset.value !== 0 && (
          <p>
            <State tone="warn">{t.overview.clocks(formatDuration(Math.abs(clockOffset.value)))}</State>
          </p>
        )}
      </div>
      {verdict.kind === 'empty'
        ? can('pins:write') && (
            <a class="button main" href={linkTo('add')}>
              {t.overview.start}
            </a>
          )
        : verdict.kind !== 'safe' && (
            <a class="button main" href={linkTo('problems')}>
              {t.overview.showProblems}
            </a>
          )}
    </header>
  )
}

function PinHealth({ overview }: { overview: Overview }): JSX.Element {
  const t = texts.value
  const counts = Object.entries(pinsByHealth(overview)) as [Health, number][]
  const total = counts.reduce((sum, [, count]) => sum + count, 0)
  const { byReplicas, everywhere } = overview.pins
  const replicas = Object.entries(byReplicas)
    .toReversed()
    .map(([each, pins]) => t.overview.pinsWithReplicas(pins, Number(each)))
  return (
    <Card title={t.health.title}>
      <p class="figure">{formatCount(total)}</p>
      <div class="stack" aria-hidden="true">
        {counts.map(
          ([kind, count]) => count > 0 && <span key={kind} class={kind} style={{ flexGrow: count / total }} />
        )}
      </div>
      <ul class="legend">
        {counts
          .filter(([kind, count]) => count > 0 || kind === 'safe')
          .map(([kind, count]) => (
            <li key={kind}>
              <i class={kind} /> <b>{formatCount(count)}</b> {t.health.kinds[kind]}
            </li>
          ))}
      </ul>
      <p class="hint">
        {[...replicas, ...(everywhere > 0 ? [t.overview.pinsEverywhere(everywhere)] : [])].join(' · ')}
      </p>
    </Card>
  )
}

function Capacity({ overview }: { overview: Overview }): JSX.Element {
  const t = texts.value
  const peers = overview.peers.filter(({ id, trust }) => trust === 'trusted' || id === overview.peer)
  const { used, total, unknown } = capacityOf(peers)
  return (
    <Card title={t.capacity.title}>
      <p class="figure">{unknown === peers.length ? t.size.unknown : formatBytes(used)}</p>
      <Bar used={used} total={total ?? 0} />
      <p>
        {total === undefined
          ? t.capacity.unlimited
          : total > 0 &&
            t.capacity.of(formatShare(used, total), formatBytes(total), formatBytes(Math.max(0, total - used)))}
      </p>
      {unknown > 0 && <p class="hint">{t.capacity.without(unknown)}</p>}
    </Card>
  )
}

function PeerSummary({ overview }: { overview: Overview }): JSX.Element {
  const t = texts.value
  const isWell = (peer: PeerOverview): number => Number(peerTone(peer) === 'good')
  const peers = overview.peers.toSorted((a, b) => isWell(a) - isWell(b)).slice(0, MAX_PEERS)
  const losses = useLosses(peers.filter(({ state }) => state === 'up').map(({ id }) => id))
  return (
    <Card title={t.screens.peers} actions={<a href={linkTo('peers')}>{t.problems.all(overview.peers.length)}</a>}>
      <Table
        rows={peers}
        keyOf={({ id }) => id}
        columns={[
          [t.peers.name, (peer) => <PeerName id={peer.id} name={peer.peername} />],
          [t.peers.state, (peer) => <PeerState peer={peer} />],
          [t.losses.title, (peer) => peer.state === 'up' && <Loss safety={losses.get(peer.id)} />],
          ...peerFigures(overview.pins.allocatedEverywhere)
        ]}
      />
    </Card>
  )
}
