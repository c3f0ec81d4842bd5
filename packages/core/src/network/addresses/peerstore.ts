import type { Multiaddr, PeerId } from '@ipfs-cluster/api'
import { writeFileAtomic } from '@ipfs-cluster/config'
import { messageOf, plainLine, readUserText, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Logger, Startable } from '@ipfs-cluster/runtime'
import type { AddressBook } from './address-book.ts'
import { INITIAL_SAVE_INTERVAL, INITIAL_SAVES, SAVE_INTERVAL } from '../defaults.ts'
import { formatPeerstore, parsePeerstore, splitPeer } from './peerstore-file.ts'

/** The file is world-readable, as in the Go release. */
const FILE_MODE = 0o644

/** The maximum number of peers in the file. Any peer with the secret can add identities to the address book. */
const MAX_SAVED_PEERS = 1000

/** Options of a {@link Peerstore}. */
export interface PeerstoreInit {
  book: AddressBook
  path: string
  log: Logger
  /** Peers with an open connection, whose addresses are therefore confirmed. */
  connected: () => PeerId[]
}

/** Adds the configured addresses that have a peer ID, with the highest priority. */
export function addConfiguredAddresses(book: AddressBook, addresses: readonly Multiaddr[]): void {
  for (const address of addresses) {
    const parsed = splitPeer(address)
    if (parsed === undefined) continue
    book.addConfigured(parsed.peer, parsed.addresses)
    book.setPriority(parsed.peer, 0)
  }
}

/**
 * Persists an address book, whose peers are dialled after the next start. The file is written while the peer runs,
 * because a peer that loses power must find the others again too.
 */
export class Peerstore implements Startable {
  readonly #init: PeerstoreInit
  readonly #saving: RepeatingTask
  /** Revision of the address book in the file. */
  #saved: number | undefined
  #hasFailed = false

  constructor(init: PeerstoreInit) {
    this.#init = init
    let rounds = 0
    this.#saving = new RepeatingTask({
      name: 'peerstore',
      get interval() {
        return rounds < INITIAL_SAVES ? INITIAL_SAVE_INTERVAL : SAVE_INTERVAL
      },
      delay: INITIAL_SAVE_INTERVAL,
      run: async () => {
        rounds++
        await this.#save()
      },
      onError: (err) => init.log.error(`could not save peer addresses: ${messageOf(err)}`)
    })
  }

  start(): void {
    this.#saving.start()
  }

  /** Saves the address book. Call it while connections are still open. */
  async stop(): Promise<void> {
    await this.#saving.stop()
    await this.#save()
  }

  /** Reads the file, if it exists; its order is the dial priority. */
  async load(): Promise<void> {
    const { book, path, log } = this.#init
    const text = await readText(path, log)
    if (text === undefined) return
    const bad: string[] = []
    const peers = parsePeerstore(text, (line) => bad.push(line))
    for (const [index, { peer, addresses }] of peers.entries()) {
      const isGiven = book.addressesOf(peer).length > 0
      book.setDiscovered(peer, addresses)
      if (!isGiven) book.setPriority(peer, index + 1)
    }
    if (bad.length > 0) {
      const lines = bad.length === 1 ? '1 line' : `${bad.length} lines`
      log.warn(plainLine(`${path}: ignored ${lines} without a valid peer address, such as ${String(bad[0])}`))
    }
    this.#saved = book.revision
  }

  /** Writes the address book if it has changed. A failure is logged once, and retried at the next interval. */
  async #save(): Promise<void> {
    const { book, path, log, connected } = this.#init
    for (const peer of connected()) book.confirm(peer)
    const { revision } = book
    if (revision === this.#saved) return
    try {
      await writeFileAtomic(path, formatPeerstore(book.byPriority().slice(0, MAX_SAVED_PEERS)), FILE_MODE)
      this.#saved = revision
      this.#hasFailed = false
    } catch (err) {
      if (!this.#hasFailed) log.error(`could not save peer addresses to ${path}: ${messageOf(err)}`)
      this.#hasFailed = true
    }
  }
}

/** @returns undefined if the file does not exist; an empty text if it cannot be read, so that it is left unchanged */
async function readText(path: string, log: Logger): Promise<string | undefined> {
  try {
    return await readUserText(path, { onInvalid: ({ message }) => log.warn(`${message}. Using only its valid lines`) })
  } catch (err) {
    if ((err as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    log.error(`could not read ${path}: ${messageOf(err)}`)
    return ''
  }
}
