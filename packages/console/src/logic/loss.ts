import type { Safety } from '@ipfs-cluster/api'
import { counted } from './format.ts'

/** The effect of losing a peer. */
export interface Loss {
  readonly tone: 'good' | 'unknown' | 'warn' | 'bad'
  readonly text: string
  /** Reasons why new pins would fail. */
  readonly blockedWrites: readonly string[]
}

export const UNKNOWN_LOSS: Loss = { tone: 'unknown', text: 'unknown', blockedWrites: [] }

/** Describes the pins that may depend on a peer that is not up. A simulated loss of that peer would change nothing. */
export function lossWhileDown(now: Safety): Loss {
  const effect = (tone: Loss['tone'], text: string): Loss => ({ tone, text, blockedWrites: now.blockedWrites ?? [] })
  if (now.unavailable > 0) {
    const pins = counted(now.unavailable, 'pin is', 'pins are')
    return effect('bad', `${pins} unavailable. If this peer has the only replica, no drain can copy it: start the peer`)
  }
  if (now.possiblyUnavailable > 0 || now.erasure === undefined || (now.outdated ?? now.damaged) !== undefined)
    return effect('unknown', 'unknown. The peer may have the only replica of a pin')
  if (now.underReplicated > 0)
    return effect('warn', `${counted(now.underReplicated, 'pin is', 'pins are')} under-replicated`)
  return effect('good', 'no pins at risk')
}

/** Describes what gets worse without a peer, so that existing problems are not attributed to it. */
export function lossOf(now: Safety, without: Safety): Loss {
  const lost = without.unavailable - without.alreadyUnavailable
  const weakened = without.underReplicated - now.underReplicated
  const effect = (tone: Loss['tone'], text: string): Loss => ({
    tone,
    text,
    blockedWrites: without.blockedWrites ?? []
  })
  if (lost > 0) return effect('bad', `${counted(lost, 'pin')} would be unavailable`)
  if (without.damaged !== undefined)
    return effect('bad', `the intact files of ${counted(without.damaged, 'damaged pin')} may be unavailable`)
  if (without.possiblyUnavailable > 0 || without.erasure === undefined || without.outdated !== undefined)
    return effect('unknown', 'unknown')
  if (weakened > 0) {
    const pins = counted(weakened, now.underReplicated > 0 ? 'more pin' : 'pin')
    return effect('warn', `${pins} would be under-replicated`)
  }
  // A pin that is under-replicated already can lose another replica.
  const worse = Object.entries(without.pins.byReplicas).find(([left, pins]) => pins > (now.pins.byReplicas[left] ?? 0))
  if (worse !== undefined && now.underReplicated > 0)
    return effect('warn', `${counted(worse[1], 'pin')} would have ${counted(Number(worse[0]), 'replica')}`)
  return effect('good', 'no pins at risk')
}
