import { KeyedQueue } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { Key } from 'interface-datastore'
import type { Datastore } from 'interface-datastore'
import { base32 } from 'multiformats/bases/base32'
import { CID } from 'multiformats/cid'

const PREFIX = '/ipfs-cluster/pins/'

export type PinType = 'recursive' | 'direct'

/** The pins of the cluster: one datastore entry for each root. */
export class Roots {
  readonly #datastore: Datastore
  readonly #writes = new KeyedQueue<string>()

  constructor(datastore: Datastore) {
    this.#datastore = datastore
  }

  async get(cid: CID): Promise<PinType | undefined> {
    const value = await getOptional(this.#datastore, keyOf(cid))
    return value && typeOf(value)
  }

  /** Never replaces a recursive pin by a direct one. */
  async add(cid: CID, type: PinType): Promise<void> {
    await this.#writes.run(cid.toString(), async () => {
      if ((await this.get(cid)) !== 'recursive') await this.#datastore.put(keyOf(cid), Buffer.from(type))
    })
  }

  async delete(cid: CID): Promise<void> {
    await this.#writes.run(cid.toString(), async () => this.#datastore.delete(keyOf(cid)))
  }

  async *list(options: AbortOptions): AsyncGenerator<{ cid: CID; type: PinType }, void, undefined> {
    for await (const { key, value } of this.#datastore.query({ prefix: PREFIX }, options)) {
      options.signal?.throwIfAborted()
      yield { cid: CID.decode(base32.decode(key.baseNamespace())), type: typeOf(value) }
    }
  }
}

/** @returns undefined if the key does not exist */
export async function getOptional(datastore: Datastore, key: Key): Promise<Uint8Array | undefined> {
  try {
    return await datastore.get(key)
  } catch (err) {
    if ((err as Error).name === 'NotFoundError') return undefined
    throw err
  }
}

/** Encodes the key in base32, because a datastore may be on a case-insensitive file system. */
function keyOf(cid: CID): Key {
  return new Key(PREFIX + base32.encode(cid.bytes))
}

function typeOf(value: Uint8Array): PinType {
  return Buffer.from(value).toString() === 'direct' ? 'direct' : 'recursive'
}
