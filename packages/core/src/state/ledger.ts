import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { KeyedQueue } from '@ipfs-cluster/runtime'

/**
 * The registry of the data that a peer keeps for itself, beside the replicated stores. Each ledger has the keys below
 * `/ts/NAME/`. With `sync`, an entry is on disk before its write resolves.
 */
const LEDGERS = {
  /** Added content whose pin has not arrived, by CID. */
  added: { sync: true },
  /** The ID by which backups show that the datastore was replaced. */
  backup: { sync: true },
  /** Pins with damage that is not repaired yet. */
  damaged: { sync: true },
  /** Invitations for new peers, by the hash of their code. */
  invitations: { sync: true },
  /** The pins that each peer lacked when it went down. */
  'last-missing': { sync: false },
  /** The known members, so that missing ones are noticed. */
  members: { sync: true },
  /** The progress of the periodic verification. */
  scrub: { sync: false },
  /** The running time by which the trash ages. */
  'trash-clock': { sync: false }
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
type BatchedLedger = 'status' | 'trash' | 'volunteer' | 'watched' | 'webhooks'

/** Key in the ledger `members` that exists once the datastore has been in sync with the configured peers. */
export const JOINED = 'joined'

/** The prefix of the keys of a ledger, with its trailing slash. */
export function ledgerPrefix(name: keyof typeof LEDGERS | BatchedLedger): string {
  return `${OWN_PREFIX}/${name}/`
}

/**
 * Deletes the entries that make an outdated datastore dangerous: pending removals, whose content may be pinned again by
 * now, invitations, which may be used, and the record of the first sync, without which the peer cannot be its own majority.
 */
export async function dropOutdatedLedgers(datastore: Datastore): Promise<void> {
  for (const name of ['status', 'trash', 'added', 'invitations'] as const)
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

  /** Sorted by key. */
  async *entries(): AsyncGenerator<[key: string, value: string]> {
    for await (const entries of this.#datastore.entries({ prefix: this.#prefix }))
      for (const { key, value } of entries) yield [key.slice(this.#prefix.length), Buffer.from(value).toString()]
  }

  put(key: string, value = ''): Promise<void> {
    return this.#writes.run(key, () => this.#datastore.put(this.#prefix + key, Buffer.from(value), this.#options))
  }

  /** Is never synced, so the entry can be back after a crash. */
  delete(key: string): Promise<void> {
    return this.#writes.run(key, () => this.#datastore.delete(this.#prefix + key))
  }

  /** Resolves when the pending writes have ended. */
  idle(): Promise<void> {
    return this.#writes.idle()
  }
}
