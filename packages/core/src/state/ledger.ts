import { randomUUID } from 'node:crypto'
import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { KeyedQueue } from '@ipfs-cluster/runtime'

/**
 * The registry of the data that a peer keeps for itself, beside the replicated stores. Each ledger owns the keys below
 * `/ts/NAME/`. With `sync`, an entry is on disk before its write resolves.
 */
const LEDGERS = {
  /** Incomplete pins that a trusted peer has accepted by CID, with the peers that they were allocated to. */
  accepted: { sync: false },
  /** Added content whose pin has not arrived, by CID. */
  added: { sync: true },
  /** The ID by which backups show that the datastore was replaced. */
  backup: { sync: true },
  /** Pins that this peer has seen complete, and that another peer may still list as accepted. */
  completed: { sync: false },
  /** The damaged blocks of the IPFS node, by the pins that link them. */
  damaged: { sync: true },
  /** The progress of verifying, during a drain, the pins that are on every peer. */
  'drain-verification': { sync: false },
  /** The ID that ends with the ledger `unfetched`. See `PeerHoldings.incarnation`. */
  incarnation: { sync: true },
  /** Invitations for new peers, by the hash of their code. */
  invitations: { sync: true },
  /** The pins that each peer lacked when it went down. */
  'last-missing': { sync: false },
  /** Pins that were removed while their content was unavailable. */
  lost: { sync: false },
  /** The known members, so that missing ones are noticed. */
  members: { sync: true },
  /** The IPFS nodes that this peer has added to the peering list of Kubo. */
  peering: { sync: false },
  /** The progress of the periodic verification. */
  scrub: { sync: false },
  /** A daily sample of the bytes that each trusted peer stores. */
  storage: { sync: false },
  /** The time at which each token was last used on this peer. */
  'token-use': { sync: false },
  /** The running time by which the trash ages. */
  'trash-clock': { sync: false },
  /** Pins that were allocated to this peer, and that it has never completed. */
  unfetched: { sync: false }
}

/**
 * Ledgers that are written in batches with other entries, and so need only a prefix:
 *
 * - `status`: pending unpins, and failed operations of the pin tracker;
 * - `trash`: removed pins whose content is still pinned;
 * - `volunteer`: the share of a follower;
 * - `watched`: pins whose completion a webhook awaits, and the last published states;
 * - `webhooks`: the outbox of each webhook.
 */
const BATCHED_LEDGERS = ['status', 'trash', 'volunteer', 'watched', 'webhooks'] as const

/** The names of all ledgers. A released name never changes (docs/dev/spec/formats.md). */
export const LEDGER_NAMES = [...(Object.keys(LEDGERS) as (keyof typeof LEDGERS)[]), ...BATCHED_LEDGERS]

/** Key in the ledger `members` that exists once the datastore has been in sync with the configured peers. */
export const JOINED = 'joined'

/** The prefix of the keys of a ledger, with its trailing slash. */
export function ledgerPrefix(name: (typeof LEDGER_NAMES)[number]): string {
  return `${OWN_PREFIX}/${name}/`
}

/**
 * Deletes the entries that make an outdated datastore dangerous: pending removals, whose content may be pinned again by
 * now; invitations, which may have been used; evidence that pins were never stored; and the record of the first sync,
 * without which the peer cannot be its own majority.
 */
export async function dropOutdatedLedgers(datastore: Datastore): Promise<void> {
  for (const name of ['status', 'trash', 'added', 'invitations', 'accepted', 'unfetched', 'incarnation'] as const)
    await datastore.deleteRange({ prefix: ledgerPrefix(name) })
  await datastore.batch([{ type: 'del', key: ledgerPrefix('members') + JOINED }], { sync: true })
}

/** The methods of a datastore that a ledger needs. It must be open while the ledger is used. */
export type LedgerStore = Pick<Datastore, 'get' | 'entries' | 'put' | 'delete'>

/** A table of texts in the datastore. The writes to a key reach the disk in the order of their calls. */
export class Ledger {
  readonly #datastore: LedgerStore
  readonly #prefix: string
  readonly #options: { sync: boolean }
  readonly #writes = new KeyedQueue<string>()

  constructor(datastore: LedgerStore, name: keyof typeof LEDGERS) {
    this.#datastore = datastore
    this.#prefix = ledgerPrefix(name)
    this.#options = LEDGERS[name]
  }

  async get(key: string): Promise<string | undefined> {
    const value = await this.#datastore.get(this.#prefix + key)
    return value && Buffer.from(value).toString()
  }

  /** Yields the entries, sorted by key. */
  async *entries(): AsyncGenerator<[key: string, value: string]> {
    for await (const entries of this.#datastore.entries({ prefix: this.#prefix }))
      for (const { key, value } of entries) yield [key.slice(this.#prefix.length), Buffer.from(value).toString()]
  }

  put(key: string, value = ''): Promise<void> {
    return this.#writes.run(key, () => this.#datastore.put(this.#prefix + key, Buffer.from(value), this.#options))
  }

  /** Deletes an entry. The deletion is never synced, so the entry can reappear after a crash. */
  delete(key: string): Promise<void> {
    return this.#writes.run(key, () => this.#datastore.delete(this.#prefix + key))
  }

  /** Returns a random ID that lasts as long as the ledger. On a full disk, each call returns a new one. */
  async id(): Promise<string> {
    const stored = await this.get('id')
    const id = stored ?? randomUUID()
    if (stored === undefined) await this.put('id', id).catch(() => {})
    return id
  }

  /** Resolves when the pending writes have ended. */
  idle(): Promise<void> {
    return this.#writes.idle()
  }
}

/**
 * A bounded map for entries that usually end within seconds. Only entries that live until a {@link save} cost a write,
 * but their deletion is written at once. After a crash, recent entries are therefore absent, and deleted ones do not
 * return.
 */
export class LedgerMap {
  readonly #ledger: Ledger | undefined
  readonly #max: number
  readonly #onError: (err: unknown) => void
  readonly #entries = new Map<string, { value: string; saved?: string }>()

  /**
   * @param init - without a `ledger`, nothing is stored. Keys beyond `max` are ignored. `onError` receives failed
   *   writes
   */
  constructor({ ledger, max, onError }: { ledger: Ledger | undefined; max: number; onError: (err: unknown) => void }) {
    this.#ledger = ledger
    this.#max = max
    this.#onError = onError
  }

  get size(): number {
    return this.#entries.size
  }

  async load(): Promise<void> {
    for await (const [key, value] of this.#ledger?.entries() ?? []) this.#entries.set(key, { value, saved: value })
  }

  get(key: string): string | undefined {
    return this.#entries.get(key)?.value
  }

  keys(): string[] {
    return [...this.#entries.keys()]
  }

  set(key: string, value = ''): void {
    const entry = this.#entries.get(key)
    if (entry !== undefined) entry.value = value
    else if (this.size < this.#max) this.#entries.set(key, { value })
  }

  delete(key: string): void {
    if (this.#entries.get(key)?.saved !== undefined) this.#ledger?.delete(key).catch(this.#onError)
    this.#entries.delete(key)
  }

  /** Writes the changed entries that `isWanted` selects, by default all. Never rejects. */
  async save(isWanted: (key: string) => boolean = () => true): Promise<void> {
    for (const [key, entry] of this.#entries) {
      if (entry.saved === entry.value || !isWanted(key)) continue
      entry.saved = entry.value
      this.#ledger?.put(key, entry.value).catch(this.#onError)
    }
    await this.#ledger?.idle()
  }
}
