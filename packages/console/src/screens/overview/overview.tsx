import { countIdleFollowers, countPeers, forecastTexts, storageOf } from '@ipfs-cluster/api'
import type { HealthCheck, Overview, PeerOverview } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Bar } from '../../components/bar.tsx'
import { Data } from '../../components/data.tsx'
import { Card, Table } from '../../components/layout.tsx'
import { peerFigures, PeerState, peerTone } from '../../components/peer-figures.tsx'
import { PeerName } from '../../components/peer-name.tsx'
import { State } from '../../components/state.tsx'
import type { Tone } from '../../components/state.tsx'
import { Trends } from '../../components/trends.tsx'
import { counted, formatBytes, formatCount, formatDuration, formatShare } from '../../logic/format.ts'
import { pinsByHealth, severityOf, verdictOf } from '../../logic/verdict.ts'
import type { Health, Severity, Verdict } from '../../logic/verdict.ts'
import { ageOf } from '../../state/ages.ts'
import { can, client } from '../../state/api.ts'
import { clockOffset } from '../../state/clock.ts'
import { silentSince } from '../../state/contact.ts'
import { useLosses } from '../../state/losses.ts'
import { linkTo } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { AffectedPins } from './affected-pins.tsx'
import { Checks, failingChecks } from './checks.tsx'
import { Timeline } from './timeline.tsx'
import { Work } from './work.tsx'

const HEALTH_LABELS = {
  safe: 'healthy',
  acceptedLoss: 'with an accepted loss',
  reduced: 'with reduced redundancy',
  uncertain: 'unknown',
  atRisk: 'under-replicated',
  unavailable: 'unavailable'
}

const TONES: Readonly<Record<Severity, Tone>> = { ok: 'good', unknown: 'unknown', warning: 'warn', critical: 'bad' }

/** Health checks that are critical while the cluster refuses new pins. */
const WRITE_CHECKS: ReadonlySet<string> = new Set(['writes', 'quorum'])

/** The maximum number of peers in the summary. Peers with a problem come first. */
const MAX_PEERS = 8

/** Shows whether the data is safe, the current problems and the running work. */
export function OverviewScreen(): JSX.Element {
  const loaded = useLoaded((signal) => client.value.overview({ signal }), [client.value])
  const checks = useLoaded((signal) => client.value.healthChecks({ signal }), [client.value])
  return (
    <Data of={loaded}>
      {(overview) => (
        <>
          <Answer
            overview={overview}
            checks={checks.error === undefined ? checks.value : undefined}
            at={loaded.at ?? 0}
          />
          <Checks of={checks} peers={overview.peers} />
          <Work overview={overview} />
          <div class="columns">
            <PinHealth overview={overview} />
            <Capacity overview={overview} />
          </div>
          <PeerSummary overview={overview} />
          <Trends />
          <AffectedPins overview={overview} />
          <Timeline />
        </>
      )}
    </Data>
  )
}

interface AnswerProps {
  readonly overview: Overview
  /** The results of the health checks, or undefined while they are unknown. */
  readonly checks: readonly HealthCheck[] | undefined
  /** Time of the overview in milliseconds. */
  readonly at: number
}

function Answer({ overview, checks, at }: AnswerProps): JSX.Element {
  const verdict = verdictOf(overview)
  const toneOf = (severity: Severity): Tone => (silentSince.value === undefined ? TONES[severity] : 'unknown')
  const { failedPins = 0 } = overview
  const { neverStored } = overview.pins
  const { up, members, followers } = countPeers(overview.peers)
  const { bytes = 0, unknown = 0 } = overview.size ?? {}
  const failing = failingChecks(checks)
  const refusals = failing.filter(({ name, state }) => WRITE_CHECKS.has(name) && state !== 'unknown')
  const isReadOnly = refusals.some(({ state }) => state === 'critical')
  const facts = [
    `${up} of ${counted(members, 'peer')} up`,
    followers > 0 && counted(followers, 'follower'),
    bytes > 0 && `${formatBytes(bytes)} pinned before deduplication`,
    unknown > 0 && `${counted(unknown, 'pin')} of unknown size`,
    neverStored > 0 && `${counted(neverStored, 'pin')} not fetched yet`,
    checks && (failing.length === 0 ? 'all health checks passed' : counted(failing.length, 'problem'))
  ]
  return (
    <header class={`answer card ${toneOf(severityOf(verdict, checks))}`}>
      <div>
        <h1>
          <State tone={verdict.kind === 'empty' ? 'unknown' : toneOf(severityOf(verdict))}>
            {sentenceOf(verdict, overview)}
          </State>
          {failedPins > 0 && (
            <>
              {' '}
              <State tone={toneOf('warning')}>{counted(failedPins, 'pin has', 'pins have')} failed.</State>
            </>
          )}
        </h1>
        {(isReadOnly || refusals.some(({ name }) => name === 'writes')) && (
          <h2>
            <State tone={isReadOnly ? 'bad' : 'warn'}>
              {isReadOnly ? 'New' : 'With some policies, new'} pins and uploads are failing.
            </State>
          </h2>
        )}
        <p>
          {facts.filter(Boolean).join(' · ')}
          <span class="muted"> · as of {ageOf(at)}</span>
        </p>
        {clockOffset.value !== 0 && (
          <p>
            <State tone="warn">
              Clock skew: this computer and the peer differ by {formatDuration(Math.abs(clockOffset.value))}.
              Synchronize their clocks.
            </State>
          </p>
        )}
      </div>
      {verdict.kind === 'empty' && can('pins:write') && (
        <a class="button main" href={linkTo('add')}>
          Add a file, or pin content by its CID
        </a>
      )}
    </header>
  )
}

function sentenceOf(verdict: Verdict, { pins }: Overview): string {
  switch (verdict.kind) {
    case 'empty':
      return pins.neverStored > 0 ? 'Nothing is stored yet.' : 'Nothing is pinned yet.'
    case 'safe':
      return `${counted(verdict.pins, 'pin is', 'pins are')} fully replicated.`
    case 'acceptedLoss':
      return `${counted(verdict.pins, 'pin lacks', 'pins lack')} blocks whose loss is accepted.`
    case 'reduced':
      return `${counted(verdict.pins, 'pin has', 'pins have')} fewer replicas than desired.`
    case 'uncertain':
      return `The replica count of ${counted(verdict.pins, 'pin')} is unknown.`
    case 'atRisk':
      return `${counted(verdict.pins, 'pin is', 'pins are')} under-replicated.`
    case 'unavailable':
      return `${counted(verdict.pins, 'pin is', 'pins are')} unavailable.`
  }
}

function PinHealth({ overview }: { overview: Overview }): JSX.Element {
  const counts = Object.entries(pinsByHealth(overview)) as [Health, number][]
  const total = counts.reduce((sum, [, count]) => sum + count, 0)
  const { byReplicas, everywhere } = overview.pins
  const replicas = Object.entries(byReplicas)
    .toReversed()
    .map(([each, pins]) => `${counted(pins, 'pin')} with ${counted(Number(each), 'replica')}`)
  return (
    <Card title="Pins by health">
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
              <i class={kind} /> <b>{formatCount(count)}</b> {HEALTH_LABELS[kind]}
            </li>
          ))}
      </ul>
      <p class="hint">
        {[...replicas, ...(everywhere > 0 ? [`${counted(everywhere, 'pin')} on every peer`] : [])].join(' · ')}
      </p>
    </Card>
  )
}

function Capacity({ overview }: { overview: Overview }): JSX.Element {
  const { used, limit, unreported } = storageOf(overview)
  const bytes = Number(used ?? 0)
  const total = Number(limit ?? 0)
  return (
    <Card title="Storage used">
      <p class="figure">{used === undefined ? 'unknown' : formatBytes(used)}</p>
      <Bar used={bytes} total={total} />
      <p>
        {limit === undefined && 'No storage limit'}
        {total > 0 &&
          `${formatShare(bytes, total)} of ${formatBytes(total)} · ${formatBytes(Math.max(0, total - bytes))} free`}
      </p>
      {unreported > 0 && <p class="hint">Excludes {counted(unreported, 'peer')} that did not report.</p>}
      {forecastTexts(overview, formatBytes).map(([label, text]) => (
        <p key={label} class="hint">
          {label}: {text}
        </p>
      ))}
    </Card>
  )
}

function PeerSummary({ overview }: { overview: Overview }): JSX.Element {
  const isWell = (peer: PeerOverview): number => Number(peerTone(peer) !== 'bad' && peerTone(peer) !== 'warn')
  const peers = overview.peers.toSorted((a, b) => isWell(a) - isWell(b)).slice(0, MAX_PEERS)
  const losses = useLosses(peers)
  const idle = countIdleFollowers(overview)
  const all = overview.peers.length > MAX_PEERS && <a href={linkTo('peers')}>Show all {overview.peers.length}</a>
  return (
    <Card title="Peers" actions={all}>
      <Table
        rows={peers}
        keyOf={({ id }) => id}
        columns={[
          ['Peer', (peer) => <PeerName id={peer.id} name={peer.peername} />],
          ['State', (peer) => <PeerState peer={peer} peers={overview.peers} />],
          ['If it fails', ({ id }) => losses.get(id)?.text],
          ...peerFigures(overview)
        ]}
      />
      {idle > 0 && (
        <p class="hint">
          Nothing to store for {counted(idle, 'follower')}: they take only pins for every peer, and there is none.
        </p>
      )}
    </Card>
  )
}
