import type { DenylistFiles } from '@ipfs-cluster/denylist'
import type { BucketStorage } from './bucket/bucket-storage.ts'
import type { Blocks } from './dag/blocks.ts'
import type { Swarm } from './exchange/swarm.ts'
import type { Hosting } from './hosting/hosting.ts'
import type { Names } from './names/names.ts'
import type { NetworkProblems } from './network/status.ts'
import type { GarbageCollector } from './pins/garbage-collector.ts'
import type { Leases } from './pins/leases.ts'
import type { PinLookup } from './pins/pin-lookup.ts'
import type { Pins } from './pins/pins.ts'
import type { Identity } from './repo/identity.ts'
import type { Repo } from './repo/repo.ts'

/** Components of a node that the RPC API and the gateway use. */
export interface NodeComponents {
  repo: Repo
  identity: Identity
  blocks: Blocks
  /**
   * The denylist. `blocks` returns stored blocks even if they are denied, so check each path and block before you serve
   * it.
   */
  denylist: DenylistFiles
  pins: Pins
  pinLookup: PinLookup
  leases: Leases
  hosting: Hosting
  collector: GarbageCollector
  /** Numbers of blocks since the start: read from the store, read but not stored, and removed to free space. */
  cacheStat(): { hits: number; misses: number; evictions: number }
  /** True if the node verifies all its blocks periodically. Otherwise, its peer does. */
  readonly isScrubbing: boolean
  networkProblems(): NetworkProblems
  /** Status of the bucket; absent unless the blocks are in S3. */
  bucket?: Pick<BucketStorage, 'backlog' | 'fault' | 'isUnreadable' | 'damaged'>
  /** The libp2p host and block exchanges; absent with the profile `offline`, and if `swarm.key` is malformed. */
  swarm?: Swarm
  /** The name resolver; absent unless the profile is `online`, or there are static names or a cluster peer. */
  names?: Names
}
