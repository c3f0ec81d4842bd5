import type { PeerId } from '../identifiers/peer.ts'
import type { Time } from '../time.ts'

/** Result of a named check of the cluster, as seen by one peer. */
export interface HealthCheck {
  /** Stable name, such as `copies`. `GET /health/checks` has each check once. */
  name: string
  /** `ok`, `warning`, `critical`, or `unknown` if this peer cannot tell yet. */
  state: string
  /** What is the matter, or what is well. */
  text: string
  /** What to do; empty if there is nothing to do. */
  advice: string
  /** Time since which it has been in that state; zero if unknown. */
  since: Time
  /** Peers that have the problem. */
  peers: PeerId[]
}
