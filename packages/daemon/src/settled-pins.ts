import type { Cluster } from '@ipfs-cluster/core'
import type { AbortOptions } from '@ipfs-cluster/runtime'

/** The maximum number of pins that one call reads. */
const SAMPLE_SIZE = 2000
/** Precision of the timestamp of a pin, in milliseconds. */
const TIMESTAMP_PRECISION = 1000

/**
 * Implements `SettledPins` of the embedded node. The pins of other peers count too, because the restored blocks may
 * belong to a peer that is down, or to the previous ID of this peer.
 */
export async function settledPins(
  cluster: Pick<Cluster, 'state' | 'members' | 'waitingFor'>,
  before: number,
  options: AbortOptions = {}
): Promise<string[]> {
  if (cluster.waitingFor() !== undefined) return []
  const { pins, erasure, outdated } = await cluster.members.safety(options)
  if (outdated !== undefined) return []
  if (pins.reduced + pins.underReplicated + pins.unavailable + pins.uncertain > 0) return []
  if (erasure === undefined || erasure.reduced + erasure.critical + erasure.lost + erasure.unknown > 0) return []
  const cids: string[] = []
  let read = 0
  for await (const { cid, timestamp } of cluster.state.list(options)) {
    if (timestamp.toMilliseconds() + TIMESTAMP_PRECISION <= before) cids.push(cid.toString())
    read++
    if (read === SAMPLE_SIZE) break
  }
  return cids
}
