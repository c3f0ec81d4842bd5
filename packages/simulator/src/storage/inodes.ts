/** Files and directories with the guarantees of POSIX: only `fsync` makes a change survive a power loss. */
import type { Random } from '../platform/random.ts'

/** Bytes that a disk writes atomically. */
const SECTOR = 512

export type Inode = File | Directory

export class File {
  #buffer = Buffer.alloc(0)
  #size = 0
  #syncedSize = 0
  /** The synced content of each sector that has changed since, by offset. */
  readonly #synced = new Map<number, Buffer>()

  /** A view of the content, which later writes can change. */
  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.#size)
  }

  get isSynced(): boolean {
    return this.#synced.size === 0
  }

  write(data: Uint8Array, position: number): void {
    const end = position + data.length
    if (end > this.#buffer.length)
      this.#buffer = Buffer.concat([this.#buffer, Buffer.alloc(1)], 2 * SECTOR * Math.ceil(end / SECTOR))
    for (let offset = position - (position % SECTOR); offset < end; offset += SECTOR) {
      if (!this.#synced.has(offset)) this.#synced.set(offset, Buffer.copyBytesFrom(this.#buffer, offset, SECTOR))
    }
    this.#buffer.set(data, position)
    this.#size = Math.max(this.#size, end)
  }

  truncate(): void {
    this.write(Buffer.alloc(this.#size), 0)
    this.#size = 0
  }

  sync(): void {
    this.#synced.clear()
    this.#syncedSize = this.#size
  }

  /** Reverts none, some or all of the unsynced sectors, and possibly the size. */
  losePower(random: Random): void {
    const share = random.pick([0, 0.5, 1])
    for (const [offset, sector] of this.#synced) if (random.chance(share)) this.#buffer.set(sector, offset)
    if (random.chance(share)) this.#size = this.#syncedSize
    this.#buffer.fill(0, this.#size)
    this.sync()
  }
}

export class Directory {
  entries: ReadonlyMap<string, Inode> = new Map()
  /** The synced entries, and each later version. */
  #versions = [this.entries]

  get isSynced(): boolean {
    return this.#versions.length === 1
  }

  /** Adds and removes entries atomically. */
  update(changes: Record<string, Inode | undefined>): void {
    const entries = new Map(this.entries)
    for (const [name, inode] of Object.entries(changes)) {
      if (inode === undefined) entries.delete(name)
      else entries.set(name, inode)
    }
    this.entries = entries
    this.#versions.push(entries)
  }

  sync(): void {
    this.#versions = [this.entries]
  }

  /** Reverts to a random version since the last sync, here and in everything below. */
  losePower(random: Random): void {
    this.entries = random.pick(this.#versions)
    this.sync()
    for (const inode of this.entries.values()) inode.losePower(random)
  }
}
