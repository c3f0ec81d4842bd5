import type { Id, PeerId } from '@ipfs-cluster/api'
import { trustAdvice } from '@ipfs-cluster/core/consensus'
import { plainLine } from '@ipfs-cluster/runtime'
import { ok, warn } from './finding.ts'
import type { Finding } from './finding.ts'

/** Configuration and responses that show which peers trust each other. */
export interface TrustSources {
  readonly own: PeerId
  readonly isRaft: boolean
  readonly isTrusted: (peer: PeerId) => boolean
  /** The ID documents of the other peers that responded. */
  readonly ids: readonly Id[]
  /** The peers that refuse calls from this peer. */
  readonly refusing: readonly PeerId[]
}

/** Reports peers that do not trust each other: they ignore each other's changes, with no other symptom. */
export function trustFindings({ own, isRaft, isTrusted, ids, refusing }: TrustSources): Finding[] {
  const names = new Map(ids.map(({ id, peername }) => [id, peername]))
  const label = (peer: PeerId): string => {
    const name = names.get(peer) ?? ''
    return name === '' ? peer : `${plainLine(name)} (${peer})`
  }
  const advice = (peer: string, others: readonly PeerId[]): string =>
    `${isRaft ? 'To find the cause' : 'To fix that'}, ${trustAdvice(peer, others, isRaft)}.`
  const findings: Finding[] = []
  // A follower neither reports whom it distrusts, nor refuses a writer, so peers that do neither are skipped.
  const distrusted = ids.flatMap(({ id, distrusts }) =>
    (distrusts === undefined && !refusing.includes(id)) || isTrusted(id) ? [] : id
  )
  if (distrusted.length > 0) {
    const message = `this peer does not trust ${distrusted.map(label).join(', ')} (changes from untrusted peers are ignored)`
    findings.push(warn('trust', message, advice('this peer', distrusted)))
  }
  for (const id of ids) {
    const others = (id.distrusts ?? []).filter((peer) => peer !== own && names.has(peer) && isTrusted(peer))
    const isOwnRefused = refusing.includes(id.id) || id.distrusts?.includes(own) === true
    const untrusted = isOwnRefused ? [own, ...others] : others
    if (untrusted.length === 0) continue
    const whom = untrusted.map((peer) => (peer === own ? 'this peer' : label(peer))).join(', ')
    const message = `${label(id.id)} does not trust ${whom} (changes from untrusted peers are ignored)`
    findings.push(warn('trust', message, advice('that peer', untrusted)))
  }
  if (findings.length > 0 || ids.length === 0) return findings
  return [ok('trust', 'no trust problems found among the reachable peers')]
}
