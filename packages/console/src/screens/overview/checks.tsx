import type { PeerId, PeerOverview } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { Card, Notes } from '../../components/layout.tsx'
import { State } from '../../components/state.tsx'
import type { Tone } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { ageInCluster } from '../../state/ages.ts'
import { client } from '../../state/api.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { texts } from '../../texts/index.ts'
import { hasRemedy, Remedies } from './remedies.tsx'

const TONES: Readonly<Record<string, Tone>> = { warning: 'warn', critical: 'bad', unknown: 'unknown' }

/** Times in texts, such as `2026-12-20T19:56:43.067Z`. */
const TIME = /\d{4}-\d\d-\d\dT\d\d:\d\d:[\d.]+Z/g

interface ChecksProps {
  readonly peers: readonly PeerOverview[]
  /** Shows only the problems of this peer. */
  readonly only?: PeerId
}

/** The health checks that found a problem, each with its remedies. */
export function Checks({ peers, only }: ChecksProps): JSX.Element {
  const loaded = useLoaded((signal) => client.value.healthChecks({ signal }), [client.value])
  const t = texts.value.checks
  const all = loaded.value ?? []
  const found = all.filter((check) => check.state !== 'ok' && (only === undefined || check.peers.includes(only)))
  const passed = loaded.value && only === undefined && <span class="muted">{t.passed(all.length - found.length)}</span>
  return (
    <Card title={t.title} actions={passed}>
      <Data of={loaded}>
        {() => (
          <ul class="checks">
            {found.map((check) => (
              <li key={check.name}>
                <div>
                  <State tone={TONES[check.state] ?? 'unknown'}>
                    <Untrusted text={sentence(withAges(check.text))} max={1000} />
                  </State>
                  {check.advice !== '' && (
                    <details open={!hasRemedy(check.name) || undefined}>
                      <summary>{t.advice}</summary>
                      <Notes lines={[sentence(check.advice)]} />
                    </details>
                  )}
                </div>
                {check.state !== 'unknown' && (
                  <Remedies name={check.name} peers={peers.filter(({ id }) => check.peers.includes(id))} />
                )}
              </li>
            ))}
            {found.length === 0 && (
              <li>
                <State tone="good">{only === undefined ? t.none : t.noneOfPeer}</State>
              </li>
            )}
          </ul>
        )}
      </Data>
    </Card>
  )
}

function withAges(text: string): string {
  return text.replace(TIME, (time) => ageInCluster(Date.parse(time)))
}

/** The period only: a text can begin with the name of a peer, whose case must not change. */
function sentence(text: string): string {
  return text.endsWith('.') ? text : `${text}.`
}
