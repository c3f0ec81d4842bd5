import type { JSX } from 'preact'
import type { Overview } from '@ipfs-cluster/api'
import { formatBytes, formatDuration } from '../texts/format.ts'
import { verdictOf } from '../logic/verdict.ts'
import type { Verdict } from '../logic/verdict.ts'
import { Data } from '../components/data.tsx'
import { PeerFigureHeadings, PeerFigures } from '../components/peer-figures.tsx'
import { PeerName } from '../components/peer-name.tsx'
import { peerTone } from '../components/peer-tone.ts'
import { State } from '../components/state.tsx'
import type { Tone } from '../components/state.tsx'
import { ageOf } from '../state/ages.ts'
import { can, client } from '../state/api.ts'
import { clockOffset } from '../state/clock.ts'
import { silentSince } from '../state/contact.ts'
import { linkTo } from '../state/route.ts'
import { useLoaded } from '../state/use-loaded.ts'
import { texts } from '../texts/index.ts'
import { Checks } from './checks.tsx'
import { Loss, useLosses } from './loss.tsx'
import { Work } from './work.tsx'

const TONES: Readonly<Record<Verdict['kind'], Tone>> = {
  empty: 'unknown',
  safe: 'good',
  reduced: 'warn',
  uncertain: 'unknown',
  atRisk: 'bad',
  unavailable: 'bad'
}

/** Is the data safe, what is wrong, and what is going on. */
export function OverviewScreen(): JSX.Element {
  const loaded = useLoaded((signal) => client.value.overview({ signal }), [client.value])
  return (
    <Data of={loaded}>
      {(overview) => (
        <>
          <Answer overview={overview} at={loaded.at ?? 0} />
          <Checks />
          <PeerSummary overview={overview} />
          <Work peers={overview.peers} />
        </>
      )}
    </Data>
  )
}

function Answer({ overview, at }: { overview: Overview; at: number }): JSX.Element {
  const t = texts.value
  const verdict = verdictOf(overview)
  const up = overview.peers.filter(({ state }) => state === 'up').length
  const { bytes = 0, unknown = 0 } = overview.size ?? {}
  const byReplicas = Object.entries(overview.pins.byReplicas).sort(([a], [b]) => Number(b) - Number(a))
  return (
    <header class="answer">
      <h1>
        <State tone={silentSince.value === undefined ? TONES[verdict.kind] : 'unknown'}>
          {verdict.kind === 'empty' ? t.verdicts.empty : t.verdicts[verdict.kind](verdict.pins)}
        </State>
      </h1>
      <p>
        {t.overview.peersUp(up, overview.peers.length)}
        {byReplicas.map(([replicas, pins]) => ` · ${t.overview.pinsWithReplicas(pins, Number(replicas))}`)}
        {overview.pins.everywhere > 0 && ` · ${t.overview.pinsEverywhere(overview.pins.everywhere)}`}
        {bytes > 0 && ` · ${t.size.total(formatBytes(bytes))}`}
        {unknown > 0 && ` · ${t.size.unknownPins(unknown)}`}
        <span class="muted"> · {t.asOf(ageOf(at))}</span>
      </p>
      {verdict.kind === 'empty' ? (
        <p>{can('pins:write') && <a href={linkTo('add')}>{t.overview.start}</a>}</p>
      ) : (
        verdict.kind !== 'safe' && <a href={linkTo('problems')}>{t.overview.showProblems}</a>
      )}
      {clockOffset.value !== 0 && (
        <p>
          <State tone="warn">{t.overview.clocks(formatDuration(Math.abs(clockOffset.value)))}</State>
        </p>
      )}
    </header>
  )
}

function PeerSummary({ overview }: { overview: Overview }): JSX.Element {
  const t = texts.value
  const losses = useLosses(overview.peers.filter(({ state }) => state === 'up').map(({ id }) => id))
  return (
    <section>
      <h2>
        <a href={linkTo('peers')}>{t.screens.peers}</a>
      </h2>
      <table>
        <thead>
          <tr>
            <th>{t.peers.name}</th>
            <th>{t.peers.state}</th>
            <th>{t.losses.title}</th>
            <PeerFigureHeadings />
          </tr>
        </thead>
        <tbody>
          {overview.peers.map((peer) => (
            <tr key={peer.id}>
              <td>
                <PeerName id={peer.id} name={peer.peername} />
              </td>
              <td data-label={t.peers.state}>
                <State tone={peerTone(peer)}>{t.peerState(peer.state)}</State>
              </td>
              <td data-label={t.losses.title}>{peer.state === 'up' && <Loss safety={losses.get(peer.id)} />}</td>
              <PeerFigures peer={peer} everywhere={overview.pins.allocatedEverywhere} />
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  )
}
