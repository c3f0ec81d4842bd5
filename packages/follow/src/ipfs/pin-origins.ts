/** Records the origin of the pins in Kubo whose names do not show it. Most followers never need such a record. */
import { rm, writeFile } from 'node:fs/promises'
import { cidToText } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import type { PeerConfig } from '@ipfs-cluster/config'
import { isRemotePin } from '@ipfs-cluster/core/pintracker'
import { prepareDatastore } from '@ipfs-cluster/daemon'
import { levelDatastore } from '@ipfs-cluster/datastore'
import type { Datastore, Write } from '@ipfs-cluster/datastore'
import { syncDirectory } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { FollowerDirectory } from '../directory.ts'
import { exists } from '../files.ts'
import { findStore, hasStore, storedPinset } from '../pinset/stored.ts'

/** The number of origins that a takeover writes at once. */
const BATCH_SIZE = 10_000

export type PinOrigin =
  /** The follower has created the pin, but Kubo does not report its name. */
  | { readonly kind: 'follower' }
  /** The CID was in the pinset of the Go follower whose directory this follower has taken over. */
  | { readonly kind: 'go' }
  /** The follower has replaced the user's direct pin of this name with a recursive one. */
  | { readonly kind: 'direct'; readonly name: string }

/** A LevelDB database of origins by CID, which the first write creates. */
export class PinOrigins implements AsyncDisposable {
  readonly #location: string
  readonly #datastore: Datastore
  #opened: Promise<void> | undefined

  constructor({ origins }: Pick<FollowerDirectory, 'origins'>) {
    this.#location = origins
    this.#datastore = levelDatastore({ location: origins })
  }

  async get(cid: CID): Promise<PinOrigin | undefined> {
    if (this.#opened === undefined && !(await exists(this.#location))) return undefined
    await this.#open()
    const value = await this.#datastore.get(keyOf(cid))
    return value && (JSON.parse(Buffer.from(value).toString()) as PinOrigin)
  }

  put(cid: CID, origin: PinOrigin): Promise<void> {
    return this.putAll([cid], origin)
  }

  putAll(cids: readonly CID[], origin: PinOrigin): Promise<void> {
    const value = Buffer.from(JSON.stringify(origin))
    return this.#write(cids.map((cid) => ({ type: 'put', key: keyOf(cid), value })))
  }

  delete(cid: CID): Promise<void> {
    return this.#write([{ type: 'del', key: keyOf(cid) }])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#opened !== undefined) await this.#datastore.close()
  }

  async #write(writes: Write[]): Promise<void> {
    await this.#open()
    await this.#datastore.batch(writes, { sync: true })
  }

  #open(): Promise<void> {
    return (this.#opened ??= this.#datastore.open().catch((err: unknown) => {
      this.#opened = undefined
      throw err
    }))
  }
}

function keyOf(cid: CID): string {
  return `/${cidToText(cid)}`
}

/**
 * Marks a directory that only the Go release has run in. Call it before the record of the cluster is written, because
 * only the absence of that record identifies such a directory.
 */
export async function beginTakeover(directory: FollowerDirectory): Promise<void> {
  if ((await exists(directory.record)) || !(await hasStore(directory))) return
  await writeFile(directory.takeover, '')
  await syncDirectory(directory.path)
}

interface TakeoverInit extends Pick<PeerConfig, 'config' | 'source'>, AbortOptions {
  readonly directory: FollowerDirectory
  readonly peerId: PeerId
  readonly origins: PinOrigins
  readonly log: Logger
}

/** Records the pins of a marked directory. Call it before the peer starts, while the pinset is still that of Go. */
export async function finishTakeover(init: TakeoverInit): Promise<void> {
  const { directory, peerId, origins, log, signal } = init
  if (!(await exists(directory.takeover))) return
  if ((await findStore(directory)).goDatastore !== undefined) await prepareDatastore(init, log, { signal })
  const { location } = await findStore(directory)
  const cids: CID[] = []
  for await (const pin of location === undefined ? [] : storedPinset(location, peerId)) {
    signal?.throwIfAborted()
    if (!isRemotePin(pin, peerId)) cids.push(pin.cid)
    if (cids.length === BATCH_SIZE) await origins.putAll(cids.splice(0), { kind: 'go' })
  }
  if (cids.length > 0) await origins.putAll(cids, { kind: 'go' })
  await rm(directory.takeover)
  await syncDirectory(directory.path)
}
