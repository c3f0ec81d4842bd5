import { cidToText, ClusterError } from '@ipfs-cluster/api'
import { IDENTITY, isAllowedHash, MIN_DIGEST_BYTES } from '@ipfs-cluster/dag'
import { linksOf } from '@ipfs-cluster/dag/read'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pMap from 'p-map'
import { PARALLEL_CALLS } from '../ipfs/defaults.ts'
import type { IpfsConnector } from '../ipfs/interface.ts'
import { KuboError } from '../ipfs/kubo-error.ts'
import { readFailureOf } from '../ipfs/read-failure.ts'
import { cidTextOfKey, pinKeyToCid } from '../state/codec/index.ts'
import type { PinState } from '../state/interface.ts'
import type { MemberEntry } from './listing/status-entry.ts'
import type { ReleaseCheck } from './queue/operation-runner.ts'

interface Components {
  peerId: string
  ipfs: Pick<IpfsConnector, 'findPins' | 'getBlock'>
  state: Pick<PinState, 'get'>
  checkRelease: ReleaseCheck
}

/**
 * Looks for content that garbage collection would delete although the cluster wants it: the IPFS node stores its root,
 * but no pin. That is the state of a Kubo repository that has lost its pins.
 *
 * The blocks of a pin that has been attempted, or is allocated to other peers, may have filled the disk. They may be
 * deleted if another peer stores a replica.
 *
 * @param missing - the pins whose status on this peer is not `pinned`
 * @returns the refusal, `ERR_BUSY`; undefined if there is no such content
 * @throws ClusterError if the IPFS node fails
 */
export async function findUnprotected(
  missing: AsyncIterable<readonly MemberEntry[]>,
  { peerId, ipfs, state, checkRelease }: Components,
  options: AbortOptions
): Promise<ClusterError | undefined> {
  const isRemote = ({ peers: [own] }: MemberEntry): boolean => (own.info ?? own).status === 'remote'
  // The pins outside the share of a volunteer are skipped: it has not stored them, and there may be millions.
  const isOutsideShare = (entry: MemberEntry): boolean => isRemote(entry) && entry.pin?.isAllocatedTo(peerId) === true
  for await (const entries of missing) {
    const candidates = entries.filter((entry) => !isOutsideShare(entry))
    for (const entry of await storedWithoutPin(ipfs, candidates, options)) {
      const pin = await state.get(pinKeyToCid(entry.key), options)
      if (pin === undefined) continue
      if (!isRemote(entry) && !entry.peers[0].info?.attemptCount)
        return gcRefusal(entry.key, 'which is waiting to be pinned. Run "ipfs-cluster-ctl recover", then retry')
      if ((await checkRelease(pin, { ...options, replicas: 1, retainedFor: Infinity })) === undefined) continue
      return gcRefusal(
        entry.key,
        'of which no peer confirms a replica. Wait for the pin, add its content again, or remove it. ' +
          `For the cause, run "ipfs-cluster-ctl status --why ${cidToText(pin.cid)}"`
      )
    }
  }
  return undefined
}

/**
 * Returns the entries whose root the IPFS node stores without a pin. An upload has a provisional pin while it is
 * queued.
 *
 * @throws ClusterError if the IPFS node fails
 */
export async function storedWithoutPin<T extends { readonly key: string }>(
  ipfs: Components['ipfs'],
  entries: readonly T[],
  options: AbortOptions
): Promise<T[]> {
  // Most failures leave open whether the node stores the block, so it counts as stored. A denied block can never be
  // pinned again, and would stop all collections.
  const mayBeWanted = (err: unknown): boolean =>
    readFailureOf(err) !== 'missing' && !(err instanceof KuboError && readFailureOf(err) === 'denied')
  const hasRoot = async ({ key }: T): Promise<boolean> => {
    const cid = pinKeyToCid(key)
    return canHaveBlocks(cid) && ipfs.getBlock(cid, { ...options, isLocal: true }).then(Boolean, mayBeWanted)
  }
  const isStored = await pMap(entries, hasRoot, { ...options, concurrency: PARALLEL_CALLS })
  const stored = new Map(entries.filter((_, i) => isStored[i]).map((entry) => [cidTextOfKey(entry.key), entry]))
  for (const type of ['recursive', 'direct'] as const)
    for (const cid of await ipfs.findPins(type, [...stored.keys()], { ...options, incomplete: true }))
      stored.delete(cid)
  return [...stored.values()]
}

/** False if no node stores a block of this DAG: its hash is refused, or its root is inline and has no links. */
function canHaveBlocks(cid: CID): boolean {
  const { code, size, digest } = cid.multihash
  if (code !== IDENTITY) return isAllowedHash(code) && size >= MIN_DIGEST_BYTES
  try {
    return Array.from(linksOf(cid, digest)).length > 0
  } catch {
    return false
  }
}

/** @param reason - a relative clause about the pin, and the next step */
export function gcRefusal(key: string, reason: string): ClusterError {
  return new ClusterError('ERR_BUSY', `garbage collection would delete blocks of ${cidTextOfKey(key)}, ${reason}`)
}
