import type { CodedOverview, PinsOverview } from '@ipfs-cluster/api'
import { countOf } from '../text/humanize.ts'

const NO_CODED_PINS: CodedOverview = { total: 0, reduced: 0, critical: 0, lost: 0, unknown: 0 }

/** Number of pins by their replicas. */
export function pinsSummary(pins: PinsOverview): string[] {
  const { doubted = 0, acceptedLoss = 0 } = pins
  const counts = listCounts([
    [pins.everywhere, 'on every peer'],
    [pins.complete, 'healthy'],
    [acceptedLoss, 'with an accepted loss'],
    [pins.reduced, 'with reduced redundancy'],
    [pins.underReplicated, 'under-replicated'],
    [pins.unavailable, 'unavailable'],
    [pins.neverStored - doubted, 'not fetched yet'],
    [doubted, 'not fetched unless by a removed peer'],
    [pins.uncertain, 'uncertain']
  ])
  const retained = `Peers retain ${countOf(pins.retained, 'old replica')} until the new replicas are confirmed. See "ipfs-cluster-ctl peers release --help".`
  return [`${countOf(pins.total)}${counts}`, ...(pins.retained === 0 ? [] : [retained]), ...untrustedSummary(pins)]
}

function untrustedSummary({ untrusted: { replicas, only, counted } }: PinsOverview): string[] {
  if (replicas + only === 0) return []
  const use = counted ? 'counted because pin_only_on_untrusted_peers is set' : 'not counted'
  return [
    `${countOf(replicas, 'replica')} on untrusted peers, ${use}`,
    ...(only === 0 ? [] : [`${countOf(only)} without a trusted replica`])
  ]
}

/** Number of erasure-coded pins by their state; empty if there are none. */
export function erasureSummary({ total, reduced, critical, lost, unknown }: CodedOverview = NO_CODED_PINS): string[] {
  if (total === 0) return []
  const healthy = total - reduced - critical - lost - unknown
  const counts = listCounts([
    [healthy, 'healthy'],
    [reduced, 'with reduced redundancy'],
    [critical, 'that cannot lose a peer'],
    [lost, 'unreadable'],
    [unknown, 'unknown']
  ])
  return [`${countOf(total, 'erasure-coded pin')}${counts}`]
}

/** Formats counts with their labels, and omits zeros. */
function listCounts(counts: readonly (readonly [number, string])[]): string {
  const present = counts.filter(([number]) => number > 0).map(([number, words]) => `${number} ${words}`)
  return present.length === 0 ? '' : `: ${present.join(', ')}`
}
