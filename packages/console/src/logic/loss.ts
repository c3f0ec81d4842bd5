import type { Safety } from '@ipfs-cluster/api'
import { counted } from './format.ts'

/** The effect of losing a peer. */
export interface Loss {
  readonly tone: 'good' | 'unknown' | 'warn' | 'bad'
  readonly text: string
}

/** Describes what gets worse without a peer, so that existing problems are not attributed to it. */
export function lossOf(now: Safety, without: Safety): Loss {
  const lost = without.unavailable - without.alreadyUnavailable
  const weakened = without.underReplicated - now.underReplicated
  const blocksWrites = (without.blockedWrites?.length ?? 0) > (now.blockedWrites?.length ?? 0)
  const effect = (tone: Loss['tone'], text: string): Loss => ({
    tone,
    text: blocksWrites ? `${text}; new pins would fail` : text
  })
  if (lost > 0) return effect('bad', `${counted(lost, 'pin')} would be unavailable`)
  if (without.possiblyUnavailable > 0 || without.erasure === undefined) return effect('unknown', 'unknown')
  if (weakened > 0) {
    const pins = counted(weakened, now.underReplicated > 0 ? 'more pin' : 'pin')
    return effect('warn', `${pins} would be under-replicated`)
  }
  return effect(blocksWrites ? 'warn' : 'good', 'no pins at risk')
}
