import { mkdtempSync, readFileSync, rmSync, truncateSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { GoEngine } from '@ipfs-cluster/go-datastores'
import { unpackArchive } from '@ipfs-cluster/testing/archive'

const ARCHIVE = new URL('../test/fixtures/datastores.tar.br', import.meta.url)

/** Sparse files of a killed peer, which were cut off to be packed, and their sizes. */
const CUT = { 'badger3-killed/badger3/00001.mem': 2 ** 27, 'badger3-killed/badger3/000006.vlog': 2 ** 31 - 2 }

/** A datastore that a Go peer, or the library that it uses, has written. */
export interface Fixture {
  readonly name: string
  readonly engine: GoEngine
  readonly location: string
  /** What `state export` of the Go release prints. */
  readonly pinset: string
  /** Key, length of the value, and 16 digits of its SHA-256: a line each, separated by tabs. */
  readonly entries: readonly string[]
}

/** Unpacked fixtures; gone when their scope ends. */
export interface Fixtures extends Disposable {
  get(name: string): Fixture
}

/** Unpacks all fixtures, or those alone whose names are given. */
export async function unpackFixtures(...names: string[]): Promise<Fixtures> {
  const directory = mkdtempSync(join(tmpdir(), 'go-datastores-'))
  await unpackArchive(ARCHIVE, directory, names)
  for (const [path, size] of Object.entries(CUT)) {
    if (names.length === 0 || names.some((name) => path.startsWith(`${name}/`)))
      truncateSync(join(directory, path), size)
  }
  const get = (name: string): Fixture => {
    const engine = (name.split('-')[0] ?? '') as GoEngine
    const read = (file: string): string => readFileSync(join(directory, name, file), 'utf8')
    return {
      name,
      engine,
      location: join(directory, name, engine),
      pinset: read('export.ndjson'),
      entries: read('keys.tsv').trimEnd().split('\n')
    }
  }
  return { get, [Symbol.dispose]: () => rmSync(directory, { recursive: true, force: true }) }
}
