import { readFile, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { syncDirectory } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@libp2p/interface'
import { BucketError } from '../errors.ts'
import type { Database } from '../store/database.ts'
import { writeDurably } from '../store/files.ts'
import type { ListedBlock, RemoteObject, StoreReadOptions } from '../store/remote.ts'
import type { Bucket } from './interface.ts'
import { decodeManifest, isManifestOf, parseObjectName } from './manifest.ts'
import type { RangeCache } from './range-cache.ts'

/** State that all objects of a node share. */
export interface Inventory {
  bucket: Bucket
  cache: RangeCache
  database: Database
  /** Directory of the local manifests. */
  directory: string
  /** Objects that hold a segment, by its ID. */
  live: Map<number, StoredObject>
  /** Objects to delete, by name: released ones, and those whose upload has not completed. */
  loose: Map<string, StoredObject>
}

/**
 * A segment in the bucket: `NAME.car`, and its manifest `NAME.idx`. The local copy of the manifest is named
 * `ID.NAME.live` or `ID.NAME.loose`, so the state changes atomically, and survives damage to the database.
 */
export class StoredObject implements RemoteObject {
  readonly name: string
  readonly size: number
  readonly #id: number
  readonly #inventory: Inventory

  constructor(inventory: Inventory, id: number, name: string) {
    this.#inventory = inventory
    this.#id = id
    this.name = name
    this.size = parseObjectName(name)?.size ?? 0
  }

  /** Adds the object of a local manifest to the inventory. Ignores other files. */
  static load(inventory: Inventory, file: string): void {
    const [, id, name, state] = /^(\d+)\.(.+)\.(live|loose)$/.exec(file) ?? []
    if (name === undefined) return
    const object = new StoredObject(inventory, Number(id), name)
    if (state === 'live') inventory.live.set(Number(id), object)
    else inventory.loose.set(name, object)
  }

  get path(): string {
    return this.#pathOf('live')
  }

  read(offset: number, length: number, options?: StoreReadOptions): Promise<Buffer> {
    return this.#inventory.cache.read(`${this.name}.car`, offset, length, options)
  }

  invalidate(offset: number, length: number): void {
    this.#inventory.cache.invalidate(`${this.name}.car`, offset, length)
  }

  /** @throws BucketError if neither the disk nor the bucket stores an intact manifest */
  async blocks(): Promise<Iterable<ListedBlock>> {
    const path = this.#pathOf(this.#inventory.loose.has(this.name) ? 'loose' : 'live')
    const local = await readFile(path).catch(() => Buffer.alloc(0))
    return decodeManifest(isManifestOf(this.name, local) ? local : await this.#downloadManifest())
  }

  /** Uploads a segment. The object is loose until {@link commit}, so that a crash leaves no untracked object. */
  async upload(bytes: Buffer, manifest: Buffer, options: AbortOptions): Promise<void> {
    const { bucket, loose } = this.#inventory
    await writeDurably(this.#pathOf('loose'), manifest)
    loose.set(this.name, this)
    await bucket.put(`${this.name}.car`, bytes, options)
    await bucket.put(`${this.name}.idx`, manifest, options)
  }

  /** Makes an uploaded object live, and caches `file`, which may then be deleted. */
  async commit(file: string): Promise<void> {
    const { cache, directory, live, loose } = this.#inventory
    await rename(this.#pathOf('loose'), this.path)
    loose.delete(this.name)
    await syncDirectory(directory)
    live.set(this.#id, this)
    await cache.import(`${this.name}.car`, file, this.size)
  }

  /** Marks an object that was found in the bucket as live. */
  async restore(): Promise<void> {
    const manifest = await this.#downloadManifest()
    await writeDurably(this.path, manifest)
    this.#inventory.live.set(this.#id, this)
  }

  async release(): Promise<void> {
    const { directory, live, loose } = this.#inventory
    await rename(this.path, this.#pathOf('loose'))
    await syncDirectory(directory)
    live.delete(this.#id)
    loose.set(this.name, this)
    this.invalidate(0, this.size)
  }

  /** Deletes a loose object. The manifest goes first, so that a restore never lists blocks that do not exist. */
  async delete(options: AbortOptions): Promise<void> {
    const { bucket, live } = this.#inventory
    // The files stay if a live object has the same name. That happens when a snapshot of a repo restores an object that
    // the original has uploaded, and then uploads the same segment itself.
    if (!live.values().some(({ name }) => name === this.name)) {
      await bucket.delete(`${this.name}.idx`, options)
      await bucket.delete(`${this.name}.car`, options)
    }
    await this.forget()
  }

  /** Removes the object from the inventory, but not from the bucket. */
  async forget(): Promise<void> {
    const { live, loose } = this.#inventory
    const isLive = live.get(this.#id) === this
    await rm(this.#pathOf(isLive ? 'live' : 'loose'), { force: true })
    if (isLive) live.delete(this.#id)
    else loose.delete(this.name)
  }

  async #downloadManifest(): Promise<Buffer> {
    const { bucket } = this.#inventory
    // The limit is twice the size of the object, because the manifest entry of a tiny block is larger than its section.
    const manifest = await bucket.get(`${this.name}.idx`, { length: 2 * this.size })
    if (manifest !== undefined && isManifestOf(this.name, manifest)) return manifest
    throw new BucketError('damaged', `${bucket.url}/${this.name}.idx is corrupt or missing`)
  }

  #pathOf(state: 'live' | 'loose'): string {
    return join(this.#inventory.directory, `${this.#id}.${this.name}.${state}`)
  }
}
