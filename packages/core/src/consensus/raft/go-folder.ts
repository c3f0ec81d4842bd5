import { createHash } from 'node:crypto'
import { access, mkdir, open, readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { readBucket } from './bolt/read.ts'
import { writeBuckets } from './bolt/write.ts'
import type { Ballot, Entry } from './core/types.ts'
import { decodeEntry, encodeEntry } from './log-codec.ts'

const DATABASE = 'raft.db'
const KEY_BYTES = 8
/** Size of both meta pages with the largest page size. Each transaction of the database writes one of them. */
const HEADS = 2 * 65_536

/** Log and vote as stored by a Go peer in addition to its snapshots. */
export interface GoLog {
  readonly ballot: Ballot
  readonly entries: readonly Entry[]
}

/**
 * Reads the database of a Go peer.
 *
 * @returns undefined if there is none
 * @throws ClusterError `ERR_DATASTORE_CORRUPT`
 */
export async function readGoLog(folder: string): Promise<GoLog | undefined> {
  const path = join(folder, DATABASE)
  if ((await access(path).catch((err: unknown) => err)) !== undefined) return undefined
  const conf = new Map<string, Buffer>()
  for await (const [key, value] of readBucket(path, 'conf')) conf.set(key.toString(), value)
  const entries: Entry[] = []
  for await (const [, value] of readBucket(path, 'logs')) entries.push(decodeEntry(value))
  const numberOf = (name: string): number => Number(conf.get(name)?.readBigUInt64BE() ?? 0n)
  const term = numberOf('CurrentTerm')
  const vote = numberOf('LastVoteTerm') === term ? conf.get('LastVoteCand')?.toString() : undefined
  return { ballot: { term, vote }, entries }
}

/** Renames a damaged database, to keep it for inspection. */
export async function setGoLogAside(folder: string): Promise<void> {
  await rename(join(folder, DATABASE), join(folder, `${DATABASE}.damaged`))
}

/** Writes the database of a Go peer, replacing an existing one. */
export async function writeGoLog(folder: string, { ballot: { term, vote }, entries }: GoLog): Promise<void> {
  const voted: [Uint8Array, Uint8Array][] =
    vote === undefined
      ? []
      : [
          [Buffer.from('LastVoteCand'), Buffer.from(vote)],
          [Buffer.from('LastVoteTerm'), bytesOf(term)]
        ]
  await mkdir(folder, { recursive: true, mode: 0o700 })
  await writeBuckets(join(folder, DATABASE), {
    conf: [[Buffer.from('CurrentTerm'), bytesOf(term)], ...voted],
    logs: entries.map((entry) => [bytesOf(entry.index), encodeEntry(entry)])
  })
}

/**
 * Fingerprint of the database, which changes as soon as a Go peer opens it; empty if there is none. File times would
 * not suffice: a copied folder has others, and an old log must never replace a newer one.
 */
export async function goLogStamp(folder: string): Promise<string> {
  const path = join(folder, DATABASE)
  if ((await access(path).catch((err: unknown) => err)) !== undefined) return ''
  await using file = await open(path)
  const { bytesRead, buffer } = await file.read(Buffer.alloc(HEADS), 0, HEADS, 0)
  const { size } = await file.stat()
  return `${size} ${createHash('sha256').update(buffer.subarray(0, bytesRead)).digest('hex')}`
}

/**
 * Renames the folder as a Go peer does after leaving its cluster: `raft.old.0` is the latest.
 *
 * @param kept - number of copies to keep, this one included
 */
export async function rotateFolder(folder: string, kept: number): Promise<void> {
  if ((await readdir(join(folder, 'snapshots')).catch(() => [])).length === 0) {
    await rm(folder, { recursive: true, force: true })
    return
  }
  const place = (i: number): string => `${folder}.old.${i}`
  await rm(place(kept - 1), { recursive: true, force: true })
  for (let i = kept - 2; i >= 0; i--) await rename(place(i), place(i + 1)).catch(() => {})
  await rename(folder, place(0))
}

function bytesOf(value: number): Buffer {
  const bytes = Buffer.alloc(KEY_BYTES)
  bytes.writeBigUInt64BE(BigInt(value))
  return bytes
}
