import { createReadStream } from 'node:fs'
import { mkdir, open, readFile, rename, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { ClusterError } from '@ipfs-cluster/api'
import { messageOf, syncDirectory } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { SnapshotPosition } from '../core/types.ts'
import { Crc64 } from './crc64.ts'
import { namesIn, SNAPSHOTS } from './data-directory.ts'
import { configurationOf } from './log-codec.ts'
import { encodePeers } from '../messages.ts'

/** Number of snapshots that are kept, as in Go peers. */
const KEPT = 5
const UNFINISHED = '.tmp'

/** The description of a snapshot, in the format of Go peers. */
interface Meta {
  Version: number
  ID: string
  Index: number
  Term: number
  Peers: string
  Configuration: { Servers: { Suffrage: number; ID: string; Address: string }[] }
  ConfigurationIndex: number
  Size: number
  CRC: string
}

/** A snapshot on disk. */
export interface SnapshotFile {
  readonly position: SnapshotPosition
  /** Size of the state in bytes. */
  readonly size: number
  /** Reads the state. */
  readonly read: () => AsyncIterable<Uint8Array>
}

/** Rejects if the bytes are not a valid state. Called for snapshots from other servers. */
export type VerifyState = (state: AsyncIterable<Uint8Array>) => Promise<void>

/** Snapshots in the layout of Go peers: a directory for each, with its state and a description. */
export class SnapshotFiles {
  readonly #directory: string
  readonly #log: Logger
  readonly #verify: VerifyState

  /** @param directory - directory with the Raft data of a peer */
  constructor(directory: string, log: Logger, verify: VerifyState) {
    this.#verify = verify
    this.#directory = join(directory, SNAPSHOTS)
    this.#log = log
  }

  /** The newest intact snapshot. */
  async newest(): Promise<SnapshotFile | undefined> {
    for (const name of await this.#names()) {
      try {
        return await this.#open(name)
      } catch (err) {
        this.#log.error(`ignored the snapshot ${join(this.#directory, name)}: ${messageOf(err)}`)
      }
    }
    return undefined
  }

  /**
   * Writes a snapshot atomically.
   *
   * @param size - expected number of bytes; if absent, any size is accepted
   * @throws ClusterError `ERR_BAD_ENCODING` if the number differs
   */
  async write(position: SnapshotPosition, state: AsyncIterable<Uint8Array>, size?: number): Promise<SnapshotFile> {
    const { index, term } = position.last
    const name = `${term}-${index}-${Date.now()}`
    const draft = join(this.#directory, name + UNFINISHED)
    await rm(draft, { recursive: true, force: true })
    await mkdir(dirname(this.#directory), { recursive: true, mode: 0o700 })
    await mkdir(draft, { recursive: true, mode: 0o755 })
    try {
      const path = join(draft, 'state.bin')
      const written = await writeState(path, state, size)
      // Validates a snapshot from another peer, because it will replace the whole state.
      if (size !== undefined) await this.#verify(createReadStream(path))
      await writeFully(join(draft, 'meta.json'), `${JSON.stringify(metaOf(name, position, written))}\n`)
      await syncDirectory(draft)
      await rename(draft, join(this.#directory, name))
      // The directories are synced, because the log before the snapshot is deleted next. All of them may be new.
      const parent = dirname(this.#directory)
      for (const directory of [this.#directory, parent, dirname(parent)]) await syncDirectory(directory)
    } catch (err) {
      await rm(draft, { recursive: true, force: true })
      throw err
    }
    for (const old of (await this.#names()).slice(KEPT)) {
      await rm(join(this.#directory, old), { recursive: true, force: true })
    }
    return this.#open(name)
  }

  /** True if there is no snapshot, not even a damaged one. */
  async isEmpty(): Promise<boolean> {
    return (await this.#names()).length === 0
  }

  /** Deletes the snapshots that were being written when a process ended. */
  async removeUnfinished(): Promise<void> {
    for (const name of await namesIn(this.#directory)) {
      if (name.endsWith(UNFINISHED)) await rm(join(this.#directory, name), { recursive: true, force: true })
    }
  }

  /** Names of the snapshots, newest first. */
  async #names(): Promise<string[]> {
    const names = await namesIn(this.#directory)
    const placeOf = (name: string): number[] => name.split('-').map(Number)
    return names
      .filter((name) => /^\d+-\d+-\d+$/.test(name))
      .sort((a, b) => {
        const one = placeOf(a)
        const other = placeOf(b)
        const differing = one.findIndex((number, i) => number !== other[i])
        return (other[differing] ?? 0) - (one[differing] ?? 0)
      })
  }

  async #open(name: string): Promise<SnapshotFile> {
    const path = join(this.#directory, name, 'state.bin')
    const meta = JSON.parse(await readFile(join(this.#directory, name, 'meta.json'), 'utf8')) as Meta
    const read = (): AsyncIterable<Uint8Array> => createReadStream(path)
    const { size } = await stat(path)
    const crc = new Crc64()
    for await (const piece of read()) crc.update(piece)
    if (size !== meta.Size || crc.digest().toString('base64') !== meta.CRC) {
      throw new ClusterError('ERR_DATASTORE_CORRUPT', 'its state does not match its checksum')
    }
    const servers = meta.Configuration.Servers.map(({ ID, Suffrage }) => ({ id: ID, suffrage: Suffrage }))
    const position: SnapshotPosition = {
      last: { index: meta.Index, term: meta.Term },
      configuration: configurationOf(servers),
      configurationIndex: meta.ConfigurationIndex
    }
    return { position, size, read }
  }
}

async function writeState(
  path: string,
  state: AsyncIterable<Uint8Array>,
  expected: number | undefined
): Promise<{ size: number; crc: string }> {
  await using file = await open(path, 'w', 0o644)
  const crc = new Crc64()
  let size = 0
  for await (const piece of state) {
    size += piece.length
    if (expected !== undefined && size > expected) break
    crc.update(piece)
    // `writeFile` appends. Unlike `write`, it fails if a full disk accepts only part of the bytes.
    await file.writeFile(piece)
  }
  if (expected !== undefined && size !== expected) {
    throw new ClusterError('ERR_BAD_ENCODING', `expected a snapshot of ${expected} bytes, but received ${size} or more`)
  }
  await file.sync()
  return { size, crc: crc.digest().toString('base64') }
}

async function writeFully(path: string, text: string): Promise<void> {
  await using file = await open(path, 'w', 0o644)
  await file.writeFile(text)
  await file.sync()
}

function metaOf(id: string, position: SnapshotPosition, { size, crc }: { size: number; crc: string }): Meta {
  const { last, configuration, configurationIndex } = position
  const server = (suffrage: number) => (each: string) => ({ Suffrage: suffrage, ID: each, Address: each })
  return {
    Version: 1,
    ID: id,
    Index: last.index,
    Term: last.term,
    Peers: Buffer.from(encodePeers(configuration.voters)).toString('base64'),
    Configuration: { Servers: [...configuration.voters.map(server(0)), ...configuration.learners.map(server(1))] },
    ConfigurationIndex: configurationIndex,
    Size: size,
    CRC: crc
  }
}
