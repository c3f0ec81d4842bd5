import { cidTexts } from './cids.ts'

/**
 * A pinset as `state export` writes it: that many pins, of the CIDs that the label stands for, in the order
 * of their keys.
 */
export function* exportLines(label: string, count: number, allocations?: readonly string[]): Generator<string> {
  let i = 0
  for (const cid of [...cidTexts(label, count)].sort()) yield exportLine(cid, i++, allocations)
}

/** The exported pin with that number. Without allocations, it is pinned on all peers. */
export function exportLine(cid: string, i: number, allocations: readonly string[] = []): string {
  const factor = allocations.length || -1
  const pin = {
    ...{
      replication_factor_min: factor,
      replication_factor_max: factor,
      name: `pin ${i}`,
      mode: 'recursive',
      shard_size: 0
    },
    ...{ user_allocations: null, expire_at: '0001-01-01T00:00:00Z', metadata: { k: String(i) }, pin_update: null },
    ...{ origins: [], cid, type: 'pin', allocations, max_depth: -1, reference: null },
    timestamp: '2026-11-21T08:55:10Z'
  }
  return `${JSON.stringify(pin)}\n`
}
