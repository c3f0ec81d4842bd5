import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { shellWord } from '@ipfs-cluster/api'
import { StartError } from '../errors.ts'
import type { Database } from '../store/database.ts'
import { disk, ignoreMissing } from '../store/files.ts'
import { STAMP_KEY } from '../store/rows.ts'
import { segmentSizes } from '../store/segments.ts'
import { REFUSAL } from './refusal.ts'

/**
 * The stamp value that stands for a missing file. An empty file is the operator's consent to use the directory as it
 * is.
 */
const MISSING = 'missing'

/**
 * The node ID and a random value, stored in both the index and the directory of the blocks, and replaced from time to
 * time. The two differ if either store was lost, rolled back or swapped.
 */
export class Stamp {
  readonly #database: Database
  readonly #blocks: string
  readonly #file: string
  readonly #node: string
  /** Value of `Database.writes` after the last renewal. */
  #renewedAt = -1

  constructor(database: Database, blocks: string, node: string) {
    this.#database = database
    this.#blocks = blocks
    this.#file = join(blocks, 'stamp')
    this.#node = node
  }

  /**
   * @returns true if the index describes the blocks, false if it must be rebuilt
   * @throws StartError if the blocks are missing, or either store belongs to another node
   */
  async check(): Promise<boolean> {
    const found = await this.#inBlocks()
    const expected = this.#inIndex()
    if (expected.includes(found)) return true
    const blocks = this.#blocks
    const index = this.#database.path
    const accept = `echo > ${shellWord(this.#file)}`
    const indexOwner = this.#otherOwner(expected[0])
    if (indexOwner !== undefined) {
      throw new StartError(
        `${REFUSAL}${index} belongs to the IPFS node ${indexOwner}. Mount or restore the index of this node. ` +
          `To rebuild the index without its pins, run: mv ${shellWord(index)} ${shellWord(`${index}.${indexOwner}`)}`
      )
    }
    const blocksOwner = this.#otherOwner(found)
    if (blocksOwner !== undefined) {
      throw new StartError(
        `${REFUSAL}${blocks} belongs to the IPFS node ${blocksOwner}. Mount or restore the blocks of this node. ` +
          `To accept their loss and take over this directory, run: ${accept}`
      )
    }
    if (found === MISSING && expected.length > 0 && (await segmentSizes(blocks)).size === 0) {
      throw new StartError(
        `${REFUSAL}${blocks} is missing or empty, but this node has used it before. Check that its disk is mounted. ` +
          `To accept the loss of its blocks, run: ${this.#consent()}`
      )
    }
    return false
  }

  /** Stamps the directory as it is, and creates it if it is missing. */
  async write(): Promise<void> {
    await disk.mkdir(this.#blocks)
    await this.#replace(await this.#inBlocks())
  }

  /** Writes a new stamp. The index accepts both values meanwhile, so that a crash causes no mismatch. */
  async #replace(previous: string): Promise<void> {
    const next = `${this.#node} ${randomUUID()}`
    await this.#expect([next, previous])
    await disk.writeText(this.#file, next)
    await this.#expect([next])
    this.#renewedAt = this.#database.writes
  }

  /** Makes earlier snapshots of either store recognizable, if the index has changed. */
  async renew(): Promise<void> {
    if (this.#renewedAt === this.#database.writes) return
    await this.#replace(await this.verify())
  }

  /**
   * Checks that the directory is still the one that the index describes.
   *
   * @returns its stamp
   */
  async verify(): Promise<string> {
    // A renewal can run meanwhile, so the values before and after the read both count.
    const before = this.#inIndex()
    const found = await this.#inBlocks()
    if (before.includes(found) || this.#inIndex().includes(found)) return found
    throw new Error(
      `${this.#blocks} was unmounted or replaced. Mount its disk again. If you have replaced the disk with an empty ` +
        `one, stop the peer, run the following command, and start the peer: ${this.#consent()}`
    )
  }

  /** The command with which the operator accepts an empty directory. */
  #consent(): string {
    return `mkdir -p ${shellWord(this.#blocks)} && echo > ${shellWord(this.#file)}`
  }

  async #inBlocks(): Promise<string> {
    return (await disk.readText(this.#file).catch(ignoreMissing))?.trim() ?? MISSING
  }

  #inIndex(): string[] {
    return this.#database.get(STAMP_KEY)?.toString().split('\n') ?? []
  }

  async #expect(stamps: string[]): Promise<void> {
    await this.#database.write([{ type: 'put', key: STAMP_KEY, value: Buffer.from(stamps.join('\n')) }])
  }

  #otherOwner(stamp = ''): string | undefined {
    const owner = /^(\w+) /.exec(stamp)?.[1]
    return owner === this.#node ? undefined : owner
  }
}
