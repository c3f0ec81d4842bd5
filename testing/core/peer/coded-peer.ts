import { cidToText, ClusterError, defaultAddParams, PinTypeBits } from '@ipfs-cluster/api'
import type { AddedOutput, AddParams, Metric, PeerId, Pin, Redundancy } from '@ipfs-cluster/api'
import { adder } from '@ipfs-cluster/core/adder'
import { blockKey } from '@ipfs-cluster/dag'
import { base58btc } from 'multiformats/bases/base58'
import type { CID } from 'multiformats/cid'
import { until } from '../../until.ts'
import type { AddEntry } from '../../../packages/core/src/content/import/interface.ts'
import type { Block } from '../../../packages/core/src/ipfs/interface.ts'
import { NO_NETWORK } from '../../../packages/core/src/members/member.ts'
import type { Member } from '../../../packages/core/src/members/member.ts'
import type { ClusterInit } from '../../../packages/core/src/peer/index.ts'
import { isChildPin } from '../../../packages/core/src/state/child-pin-metadata.ts'
import { pinKey } from '../../../packages/core/src/state/codec/index.ts'
import { toAsync } from '../content/import/support.ts'
import { WRITER } from '../members.ts'
import { PEER } from '../tracker/fakes.ts'
import { TestPeer } from './fakes.ts'

/** IDs of peers that hold shards. */
export const HOLDERS = Array.from({ length: 7 }, (_, i): PeerId => {
  return base58btc.baseEncode(Uint8Array.of(0, 36, 8, 1, 18, 32, ...Array<number>(32).fill(i + 1)))
})

/** A former member, which is not expected back. */
export const FORGOTTEN: PeerId = 'forgotten'

/** A peer in a cluster of simulated members, which store the shards. */
export class CodedPeer extends TestPeer {
  /** Blocks of each member by multihash. */
  readonly stored = new Map(HOLDERS.map((peer) => [peer, new Map<string, Uint8Array>()]))
  /** Peers whose disk is full. */
  readonly full: Set<PeerId>
  /** Peers whose holdings report that they are full. */
  readonly reportedFull = new Set<PeerId>()

  constructor(init: Partial<ClusterInit> = {}) {
    const full = new Set<PeerId>()
    const latest = (name: string): Metric[] => HOLDERS.map((peer) => metricOf(name, peer))
    super({
      adder: adder(),
      init: { stateSyncInterval: 20, repair: { releaseAfter: 20 }, ...init },
      peerTable: { isForgotten: (peer) => peer === FORGOTTEN },
      metrics: { latest, names: () => ['ping', 'freespace', 'tag:group'], alerts: () => [] },
      network: { member: (peer) => this.#member(peer) }
    })
    this.full = full
    this.emitChanges()
    this.consensus.members.push(...HOLDERS)
    this.consensus.leader = PEER
  }

  /** Adds content, and returns the output of its last root. */
  async add(entries: readonly AddEntry[], params: Partial<AddParams> = {}): Promise<AddedOutput> {
    const outputs = this.cluster.add(toAsync(entries), { ...defaultAddParams(), ...FACTORS, ...params })
    const isOfChildPin = ({ cid }: AddedOutput): boolean => {
      const pin = cid === null ? undefined : this.consensus.state.now(cid)
      return pin !== undefined && isChildPin(pin)
    }
    return (await Array.fromAsync(outputs)).findLast((output) => !isOfChildPin(output))!
  }

  async convert(root: CID, redundancy: Redundancy): Promise<AddedOutput> {
    return (await Array.fromAsync(this.cluster.convert(root, redundancy))).at(-1)!
  }

  /** Pins of some types by CID. */
  async pinsOf(...types: Pin['type'][]): Promise<Map<string, Pin>> {
    const sum = types.reduce((bits, type) => bits | PinTypeBits[type], 0)
    const pins = await Array.fromAsync(this.cluster.state.list({ types: sum }))
    return new Map(pins.map((pin) => [cidToText(pin.cid), pin]))
  }

  /** True if all blocks of a pin can be read. */
  async read(root: CID, blocks: readonly Block[]): Promise<boolean> {
    const source = this.cluster.content.open(root)
    for (const { cid, data } of blocks) {
      if (Buffer.compare(await source.getBlock(cid, { timeout: 1000 }), data) !== 0) return false
    }
    return true
  }

  /** Resolves when the peer has scanned the current pinset. */
  async scanned(): Promise<void> {
    const { state } = this.consensus
    const { list } = state
    let scans = 0
    state.list = (options = {}) => {
      if (options.types === undefined) scans++
      return list.call(state, options)
    }
    // The second scan began after this call, and has ended when the third begins.
    await until('the pinset was scanned', () => scans > 2)
    state.list = list
  }

  #member(peer: PeerId): Member {
    const blocks = this.stored.get(peer)!
    return {
      ...NO_NETWORK.member(peer),
      status: async (cid) => {
        const pin = this.consensus.state.now(cid)
        const isAllocated = pin?.allocations?.includes(peer) === true || pin?.type === 'clusterdag-pin'
        const isStored = blocks.has(blockKey(cid)) || pin?.type === 'clusterdag-pin'
        const status = isAllocated ? (isStored ? 'pinned' : 'pinning') : 'remote'
        return { ...(await this.cluster.local.status(cid)), peer, ipfsPeerId: peer, status, error: '' }
      },
      holdings: async () => {
        const pins = await Array.fromAsync(
          this.consensus.state.list({ types: PinTypeBits.pin | PinTypeBits['shard-pin'] })
        )
        const missing = pins.filter(({ cid, allocations }) => allocations?.includes(peer) && !blocks.has(blockKey(cid)))
        return {
          node: 'up',
          isFull: this.reportedFull.has(peer),
          isBehind: false,
          pinsetSize: await this.consensus.state.count(),
          missing: missing.map(({ cid }) => pinKey(cid)),
          unverified: [],
          retained: [],
          unlisted: 0,
          unlistedRetained: 0
        }
      },
      list: () => toAsync([]),
      release: async () => 0,
      getBlock: async (cid) => {
        const data = blocks.get(blockKey(cid))
        if (data === undefined) throw new ClusterError('ERR_RPC_REMOTE', 'block was not found locally')
        return data
      },
      putBlocks: async (added) => {
        for await (const { cid, data } of added) {
          if (this.full.has(peer)) throw new Error('no space left on device')
          blocks.set(blockKey(cid), Buffer.from(data))
        }
      }
    }
  }
}

const FACTORS = { replicationFactorMin: 2, replicationFactorMax: 3 }

function metricOf(name: string, peer: PeerId): Metric {
  const now = BigInt(Date.now()) * 1_000_000n
  const value =
    name === 'freespace' ? '1000000' : name === 'ping' ? JSON.stringify({ ...WRITER, ipfs_durable: true }) : 'default'
  const weight = name === 'freespace' ? 1_000_000n : 0n
  const expire = now + 60_000_000_000n
  return { name, peer, value, expire, valid: true, weight, partitionable: name === 'tag:group', receivedAt: now }
}
