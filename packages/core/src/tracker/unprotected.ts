import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pMap from 'p-map'
import { PARALLEL_CALLS } from '../ipfs/defaults.ts'
import type { IpfsConnector } from '../ipfs/interface.ts'
import { isMissingBlock } from '../ipfs/kubo-error.ts'
import { pinKeyToCid } from '../state/codec/index.ts'
import type { PinState } from '../state/interface.ts'
import type { MemberEntry } from './listing/status-entry.ts'
import type { ReleaseCheck } from './queue/operation-runner.ts'

interface Components {
  ipfs: Pick<IpfsConnector, 'findPins' | 'getBlock'>
  state: Pick<PinState, 'get'>
  checkRelease: ReleaseCheck
}

/**
 * Looks for content that garbage collection would delete although the cluster wants it: the IPFS node has its root, but
 * no pin. That is the state of a Kubo repository that has lost its pins.
 *
 * The blocks of a pin that has been attempted may be what has filled the disk, so they can go if another peer has a replica.
 *
 * @param missing - the pins that are queued, running, failed or unexpectedly unpinned
 * @returns the refusal, `ERR_BUSY`; undefined if there is no such content
 * @throws ClusterError if the IPFS node fails
 */
export async function findUnprotected(
  missing: AsyncIterable<readonly MemberEntry[]>,
  { ipfs, state, checkRelease }: Components,
  options: AbortOptions
): Promise<ClusterError | undefined> {
  for await (const entries of missing) {
    for (const { key, peers } of await withoutPins(ipfs, entries, options)) {
      const [cid, { info }] = [pinKeyToCid(key), peers[0]]
      const pin = await state.get(cid, options)
      if (pin === undefined) continue
      if (!info?.attemptCount) return refusal(cid, '. The peer is pinning it. Retry when it is pinned')
      if ((await checkRelease(pin, { ...options, replicas: 1, retainedFor: Infinity })) === undefined) continue
      return refusal(
        cid,
        ', and of which no other peer confirms a replica. Retry when it is pinned, or remove the pin. ' +
          `For its progress, run "ipfs-cluster-ctl status --why ${cidToText(cid)}"`
      )
    }
  }
  return undefined
}

/** The entries whose root the IPFS node stores without a pin. An upload has a provisional pin while it is queued. */
async function withoutPins(
  ipfs: Components['ipfs'],
  entries: readonly MemberEntry[],
  options: AbortOptions
): Promise<MemberEntry[]> {
  const unpinned = new Map(entries.map((entry) => [cidToText(pinKeyToCid(entry.key)), entry]))
  for (const type of ['recursive', 'direct'] as const)
    for (const cid of await ipfs.findPins(type, [...unpinned.keys()], { ...options, incomplete: true }))
      unpinned.delete(cid)
  // Any other failure leaves open whether the node has the block.
  const hasRoot = ({ key }: MemberEntry): Promise<boolean> =>
    ipfs.getBlock(pinKeyToCid(key), { ...options, isLocal: true }).then(Boolean, (err) => !isMissingBlock(err))
  const isStored = await pMap(unpinned.values(), hasRoot, { ...options, concurrency: PARALLEL_CALLS })
  return [...unpinned.values()].filter((_, i) => isStored[i])
}

function refusal(cid: CID, rest: string): ClusterError {
  const problem = `garbage collection would delete blocks of ${cidToText(cid)}, which the IPFS node has not pinned`
  return new ClusterError('ERR_BUSY', problem + rest)
}
