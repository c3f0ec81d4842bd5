import { mergeUnknownChecks } from '@ipfs-cluster/api'
import type { HealthCheck, PeerId, PeerOverview } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { Card, Notes } from '../../components/layout.tsx'
import { State } from '../../components/state.tsx'
import type { Tone } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { ageInCluster } from '../../state/ages.ts'
import type { Loaded } from '../../state/use-loaded.ts'
import { hasRemedy, Remedies } from './remedies.tsx'

const TONES: Readonly<Record<string, Tone>> = { warning: 'warn', critical: 'bad', unknown: 'unknown' }

/** Times in texts, such as `2026-12-20T19:56:43.067Z`. */
const TIME = /\d{4}-\d\d-\d\dT\d\d:\d\d:[\d.]+Z/g

/**
 * Returns the health checks that found a problem. Unknown checks with one cause count as one.
 *
 * @param peer - keeps only the checks that name this peer
 */
export function failingChecks(checks: readonly HealthCheck[] = [], peer?: PeerId): HealthCheck[] {
  return mergeUnknownChecks(
    checks.filter(({ state, peers }) => state !== 'ok' && (peer === undefined || peers.includes(peer)))
  )
}

interface ChecksProps {
  readonly of: Loaded<readonly HealthCheck[]>
  readonly peers: readonly PeerOverview[]
  /** Shows only the problems of this peer. */
  readonly only?: PeerId
}

/** The failing health checks, each with its remedies. Empty if all checks pass. */
export function Checks({ of, peers, only }: ChecksProps): JSX.Element | null {
  const found = failingChecks(of.value, only)
  if (found.length === 0 && of.error === undefined) return null
  return (
    <Card title="Problems">
      <Data of={of}>
        {() => (
          <ul class="checks">
            {found.map((check) => (
              <li key={check.state === 'unknown' ? check.text : check.name}>
                <div>
                  <State tone={TONES[check.state] ?? 'unknown'}>
                    <Untrusted text={sentence(withAges(check.text))} max={1000} />
                  </State>
                  {check.advice !== '' && (
                    <details open={!hasRemedy(check.name) || undefined}>
                      <summary>How to fix it</summary>
                      <Notes lines={[sentence(check.advice)]} />
                    </details>
                  )}
                </div>
                {check.state !== 'unknown' && <Remedies name={check.name} peers={peersToFix(check, peers)} />}
              </li>
            ))}
          </ul>
        )}
      </Data>
    </Card>
  )
}

/** The `trust` check names the peers that distrust others, but its fix is on the page of the untrusted peer. */
function peersToFix({ name, peers: named }: HealthCheck, peers: readonly PeerOverview[]): PeerOverview[] {
  const untrusted = name === 'trust' ? peers.filter(({ trust }) => trust === 'untrusted') : []
  return untrusted.length > 0 ? untrusted : peers.filter(({ id }) => named.includes(id))
}

function withAges(text: string): string {
  return text.replace(TIME, (time) => ageInCluster(Date.parse(time)))
}

/** Adds a final period. The first letter stays as it is, because a text can begin with the name of a peer. */
function sentence(text: string): string {
  return text.endsWith('.') ? text : `${text}.`
}
