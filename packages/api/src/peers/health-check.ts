import { list, text, word } from '../json/codec.ts'
import { peerId, time } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** Result of a named check of the cluster, as seen by one peer. */
export interface HealthCheck extends Infer<typeof HealthCheck> {}
export const HealthCheck = struct('HealthCheck', {
  /** Stable name, such as `replicas`. `GET /health/checks` has each check once. */
  name: field('name', text),
  /** `ok`, `warning`, `critical`, or `unknown` if this peer cannot tell yet. */
  state: field('state', word('ok', 'warning', 'critical', 'unknown')),
  /** What is the matter, or what is well. */
  text: field('text', text),
  /** What to do; empty if there is nothing to do. */
  advice: optional('advice', text),
  /** Time since which it has been in that state; zero if unknown. */
  since: optional('since', time),
  /** Peers that have the problem. */
  peers: optional('peers', list(peerId))
})
