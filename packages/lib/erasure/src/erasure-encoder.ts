import { randomBytes } from 'node:crypto'
import { ClusterError } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { sizeOf } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'
import { checkCode } from './checks.ts'
import { DEFAULT_SHARD_SIZE, MAX_BLOCK_BYTES, MAX_CHILD_PINS } from './defaults.ts'
import { GroupEncoder } from './group-encoder.ts'
import type { ErasureCode, CodedBlock, ShardBlock } from './interface.ts'
import { encodeManifest } from './manifest.ts'

export interface ErasureEncoderInit {
  code: ErasureCode
  /**
   * Maximum bytes of a data shard. Small shards mean many pins; large shards take long to rebuild.
   *
   * @default 256 MiB
   */
  shardSize?: number
  /**
   * Makes the shards differ from those of any other add. Pins that shared shards would lose them when a Go peer unpins
   * one of the pins.
   *
   * @default 16 random bytes
   */
  salt?: Uint8Array
}

/**
 * Distributes the blocks of a DAG over shards, and computes parity. Blocks are passed on at once, and parity block by
 * block, so memory does not depend on the size of the content.
 */
export class ErasureEncoder {
  readonly #code: ErasureCode
  readonly #shardSize: number
  readonly #salt: Uint8Array
  readonly #groups: CID[][] = []
  #group: GroupEncoder

  /** @throws ClusterError `ERR_ADD_OPTION` for an invalid code */
  constructor({ code, shardSize = DEFAULT_SHARD_SIZE, salt = randomBytes(16) }: ErasureEncoderInit) {
    checkCode(code)
    this.#code = code
    this.#shardSize = shardSize
    this.#salt = salt
    this.#group = new GroupEncoder(code, shardSize)
  }

  /**
   * Adds the next block, whose bytes must not change afterwards. The generator must be consumed to its end.
   *
   * @param isRoot - true to store the block in replicas, so that it can be read whichever shards are lost
   * @yields the blocks to store, in order
   * @throws ClusterError `ERR_ADD_OPTION` if the block is larger than a shard, or there are too many shards
   */
  *put(block: Block, isRoot = false): Generator<CodedBlock, void, undefined> {
    const size = sizeOf(block)
    const limit = Math.min(this.#shardSize, MAX_BLOCK_BYTES)
    if (size > limit) {
      throw new ClusterError(
        'ERR_ADD_OPTION',
        `a block of ${size} bytes does not fit in a shard: the limit is ${limit}`
      )
    }
    const blocks = this.#group.put(block, isRoot)
    if (blocks !== undefined) {
      for (const placed of blocks) yield this.#inGroup(placed)
      return
    }
    yield* this.#closeGroup()
    this.#group = new GroupEncoder(this.#code, this.#shardSize)
    yield* this.put(block, isRoot)
  }

  /**
   * Completes the last group.
   *
   * @yields the last blocks to store
   */
  finish(): Generator<CodedBlock, void, undefined> {
    return this.#closeGroup()
  }

  /** The manifest of the pin. Valid once {@link finish} has yielded its last block. */
  manifest(): Block {
    return encodeManifest({ code: this.#code, groups: this.#groups })
  }

  *#closeGroup(): Generator<CodedBlock, void, undefined> {
    const width = this.#code.data + this.#code.parity + 1
    if ((this.#groups.length + 1) * width > MAX_CHILD_PINS) {
      throw new ClusterError('ERR_ADD_OPTION', `more than ${MAX_CHILD_PINS} shards: shard size too small?`)
    }
    const blocks = this.#group.close(Buffer.concat([this.#salt, Buffer.from(String(this.#groups.length))]))
    let next = blocks.next()
    for (; next.done !== true; next = blocks.next()) yield this.#inGroup(next.value)
    this.#groups.push(next.value)
  }

  #inGroup({ shard, block }: ShardBlock): CodedBlock {
    return { group: this.#groups.length, shard, block }
  }
}
