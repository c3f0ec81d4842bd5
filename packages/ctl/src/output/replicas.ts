import type { CodedOverview, PinsOverview } from '@ipfs-cluster/api'
import { wrap } from './text/columns.ts'

const NO_ITEMS: CodedOverview = { total: 0, reduced: 0, critical: 0, lost: 0, unknown: 0 }

export function countOf(pins: number): string {
  return pins === 1 ? '1 pin' : `${pins} pins`
}

/** Number of pins by their replicas. */
export function pinsText(pins: PinsOverview): string {
  const counts = partsOf([
    [pins.everywhere, 'on every peer'],
    [pins.complete, 'with all replicas'],
    [pins.reduced, 'with enough'],
    [pins.underReplicated, 'under-replicated'],
    [pins.unavailable, 'unavailable'],
    [pins.uncertain, 'unknown']
  ])
  const retained = `${pins.retained} retained until their new peers confirm them: see "peers release --help"`
  return wrap(`${countOf(pins.total)}${counts}`) + (pins.retained === 0 ? '' : wrap(retained)) + untrustedText(pins)
}

function untrustedText({ untrusted: { replicas, only, counted } }: PinsOverview): string {
  if (replicas + only === 0) return ''
  const claims = `${replicas === 1 ? '1 replica' : `${replicas} replicas`} on untrusted peers`
  const use = counted ? 'counted because pin_only_on_untrusted_peers is set' : 'not counted'
  return wrap(`${claims}, ${use}${only === 0 ? '' : `; ${countOf(only)} without a trusted replica`}`)
}

/** Number of erasure-coded items by their state; empty if there are none. */
export function codedItemsText({ total, reduced, critical, lost, unknown }: CodedOverview = NO_ITEMS): string {
  if (total === 0) return ''
  const healthy = total - reduced - critical - lost - unknown
  const counts = partsOf([
    [healthy, 'healthy'],
    [reduced, 'with reduced redundancy'],
    [critical, 'that cannot lose a peer'],
    [lost, 'that cannot be read'],
    [unknown, 'unknown']
  ])
  return wrap(`${total === 1 ? '1 erasure-coded item' : `${total} erasure-coded items`}${counts}`)
}

/** Counts with their words, without zeros. */
function partsOf(parts: readonly (readonly [number, string])[]): string {
  const there = parts.filter(([number]) => number > 0).map(([number, words]) => `${number} ${words}`)
  return there.length === 0 ? '' : `: ${there.join(', ')}`
}
