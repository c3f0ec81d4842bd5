import { constants } from 'node:fs'
import { basename, dirname } from 'node:path/posix'
import { systemError } from '../platform/system-error.ts'
import type { Disk } from './disk.ts'
import { Directory, File } from './inodes.ts'
import type { Inode } from './inodes.ts'

/**
 * The part of `node:fs/promises` that peers use, in memory. Paths are absolute. Changes take virtual time, so a crash
 * can interrupt a sequence of them. Reads take none.
 */
export class FileSystem {
  readonly root = new Directory()
  readonly #disk: Disk

  constructor(disk: Disk) {
    this.#disk = disk
  }

  find(path: string): Inode | undefined {
    if (path === dirname(path)) return this.root
    const parent = this.find(dirname(path))
    return parent instanceof Directory ? parent.entries.get(basename(path)) : undefined
  }

  async open(path: string, flags: 'r' | 'r+' | 'w' | 'wx' | number = 'r'): Promise<FileHandle> {
    if (typeof flags === 'number')
      return new FileHandle(this.#get(path), path, this.#disk, (flags & constants.O_DSYNC) !== 0)
    if (flags.startsWith('w')) {
      await this.#disk.wait('write')
      if (flags === 'wx' || this.find(path) === undefined) this.#create(path, new File())
      else asFile(this.#get(path), path).truncate()
    }
    return new FileHandle(this.#get(path), path, this.#disk)
  }

  async readFile(path: string, encoding?: 'utf8'): Promise<Buffer | string> {
    const { bytes } = asFile(this.#get(path), path)
    return encoding === undefined ? Buffer.from(bytes) : bytes.toString()
  }

  async *createReadStream(path: string): AsyncGenerator<Buffer | string> {
    const bytes = await this.readFile(path)
    if (bytes.length > 0) yield bytes
  }

  async stat(path: string): Promise<{ size: number }> {
    return (await this.open(path)).stat()
  }

  async readdir(path: string): Promise<string[]> {
    return [...this.#directory(path).entries.keys()].sort()
  }

  /** @returns the first directory that was created */
  async mkdir(path: string, { recursive = false } = {}): Promise<string | undefined> {
    await this.#disk.wait('write')
    const missing = recursive ? [] : [path]
    for (let each = path; recursive && this.find(each) === undefined; each = dirname(each)) missing.unshift(each)
    for (const each of missing) this.#create(each, new Directory())
    return missing[0]
  }

  async rename(from: string, to: string): Promise<void> {
    await this.#disk.wait('write')
    const inode = this.#get(from)
    const replaced = this.find(to)
    if (replaced !== undefined && inode instanceof Directory) this.#requireEmptyDirectory(to)
    else if (replaced instanceof Directory) throw systemError('EISDIR', to)
    const source = this.#directory(dirname(from))
    const target = this.#directory(dirname(to))
    const removal = { [basename(from)]: undefined }
    target.update({ ...(source === target && removal), [basename(to)]: inode })
    if (source !== target) source.update(removal)
  }

  async rm(path: string, { force = false, recursive = false } = {}): Promise<void> {
    await this.#disk.wait('write')
    if (force && this.find(path) === undefined) return
    if (this.#get(path) instanceof Directory && !recursive) throw systemError('EISDIR', path)
    this.#directory(dirname(path)).update({ [basename(path)]: undefined })
  }

  async rmdir(path: string): Promise<void> {
    this.#requireEmptyDirectory(path)
    await this.rm(path, { recursive: true })
  }

  #get(path: string): Inode {
    const inode = this.find(path)
    if (inode === undefined) throw systemError('ENOENT', path)
    return inode
  }

  #directory(path: string): Directory {
    const inode = this.#get(path)
    if (inode instanceof Directory) return inode
    throw systemError('ENOTDIR', path)
  }

  #create(path: string, inode: Inode): void {
    if (this.find(path) !== undefined) throw systemError('EEXIST', path)
    if (this.#disk.isFull) throw systemError('ENOSPC', path)
    this.#directory(dirname(path)).update({ [basename(path)]: inode })
  }

  #requireEmptyDirectory(path: string): void {
    if (this.#directory(path).entries.size > 0) throw systemError('ENOTEMPTY', path)
  }
}

/** An open file or directory. Owners and permissions are not simulated. */
export class FileHandle {
  readonly #inode: Inode
  readonly #path: string
  readonly #disk: Disk
  readonly #syncsWrites: boolean
  #position = 0

  constructor(inode: Inode, path: string, disk: Disk, syncsWrites = false) {
    this.#syncsWrites = syncsWrites
    this.#inode = inode
    this.#path = path
    this.#disk = disk
  }

  async read(
    buffer: Buffer,
    offset: number,
    length: number,
    position: number | bigint
  ): Promise<{ buffer: Buffer; bytesRead: number }> {
    const bytes = asFile(this.#inode, this.#path).bytes.subarray(Number(position), Number(position) + length)
    return { buffer, bytesRead: bytes.copy(buffer, offset) }
  }

  async write(data: Uint8Array, offset: number, length: number, position: number): Promise<{ bytesWritten: number }> {
    await this.#disk.wait('write')
    const file = asFile(this.#inode, this.#path)
    if (this.#disk.isFull && position + length > file.bytes.length) throw systemError('ENOSPC', this.#path)
    file.write(data.subarray(offset, offset + length), position)
    if (this.#syncsWrites) await this.datasync()
    return { bytesWritten: length }
  }

  async writeFile(data: Uint8Array | string): Promise<void> {
    const bytes = Buffer.from(data)
    await this.write(bytes, 0, bytes.length, this.#position)
    this.#position += bytes.length
  }

  async stat(): Promise<{ size: number }> {
    return { size: this.#inode instanceof File ? this.#inode.bytes.length : 0 }
  }

  async sync(): Promise<void> {
    await this.#disk.wait('sync')
    this.#inode.sync()
  }

  datasync(): Promise<void> {
    return this.sync()
  }

  async chmod(): Promise<void> {}

  async close(): Promise<void> {}

  async [Symbol.asyncDispose](): Promise<void> {}
}

function asFile(inode: Inode, path: string): File {
  if (inode instanceof File) return inode
  throw systemError('EISDIR', path)
}
