import type { Id, PeerId } from '@ipfs-cluster/api'
import type { PeerConfig } from '@ipfs-cluster/config'
import { trustAdvice } from '@ipfs-cluster/core/consensus'
import { plainLine } from '@ipfs-cluster/runtime'
import { ok, warn } from './finding.ts'
import type { Finding } from './finding.ts'

/** Configuration and responses that show which peers trust each other. */
export interface TrustSources {
  readonly loaded: Pick<PeerConfig, 'config' | 'identity'>
  /** The ID document of this peer; undefined if it is not running. */
  readonly self: Id | undefined
  /** Other peers. */
  readonly known: readonly PeerId[]
  /** The ID documents of those that responded. */
  readonly ids: readonly Id[]
  /** Peers that refuse calls of this one. */
  readonly refusing: readonly PeerId[]
}

/** Reports peers that do not trust each other: they ignore each other's changes, with no other symptom. */
export function trustFindings({ loaded, self, known, ids, refusing }: TrustSources): Finding[] {
  const own = loaded.identity.id
  const names = new Map(ids.map(({ id, peername }) => [id, peername]))
  const label = (peer: PeerId): string => {
    const name = names.get(peer) ?? ''
    return name === '' ? peer : `${plainLine(name)} (${peer})`
  }
  const isRaft = loaded.config.consensus.crdt === undefined
  const advice = (peer: string, others: readonly PeerId[]): string =>
    `${isRaft ? 'To find the cause' : 'This is expected for followers. Otherwise'}, ${trustAdvice(peer, others, isRaft)}.`
  const findings: Finding[] = []
  const distrusted = self?.distrusts ?? untrustedBy(loaded, known)
  if (distrusted.length > 0) {
    const message = `this peer does not trust ${distrusted.map(label).join(', ')} (changes from untrusted peers are ignored)`
    findings.push(warn('trust', message, advice('this peer', distrusted)))
  }
  for (const id of ids) {
    const others = (id.distrusts ?? []).filter((peer) => peer !== own && names.has(peer))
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

function untrustedBy({ config }: TrustSources['loaded'], peers: readonly PeerId[]): PeerId[] {
  const trusted = config.consensus.crdt?.trustedPeers ?? '*'
  return trusted === '*' ? [] : peers.filter((peer) => !trusted.includes(peer))
}
