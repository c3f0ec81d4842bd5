/** Real files for snapshots and restores. Random bytes would hide what compression and chunking do. */
import { randomBytes } from 'node:crypto'
import {
  appendFileSync,
  copyFileSync,
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync
} from 'node:fs'
import { join, relative } from 'node:path'
import process from 'node:process'
import { DatabaseSync } from 'node:sqlite'
import { runProgram } from '../../e2e/harness/process.ts'
import { root } from '../../scripts/lib/project.ts'

const TREE_SOURCE = process.env['IPFS_CLUSTER_BENCH_TREE'] ?? join(root, 'node_modules')
export const FILE_SOURCE = process.env['IPFS_CLUSTER_BENCH_FILE'] ?? process.execPath

/** Bytes of the largest file that counts as small. */
const MAX_SMALL = 64 << 10

/** Rows of the database that a day changes, and also those that it adds. */
const DAILY_ROWS = 20

/** Together, they have 172 MiB. */
const PHOTOS = { count: 60, size: 3_000_000 }

/** Fills a new directory. @param count - files of the tree */
export function copyRealTree(tree: string, count: number): void {
  mkdirSync(tree, { recursive: true })
  for (const path of spaced(filesBelow(TREE_SOURCE), count)) cpSync(path, join(tree, relative(TREE_SOURCE, path)))
}

export class RealContent {
  /** The paths of a directory, a large program, an SQLite database, a TAR archive and a directory of photos. */
  readonly paths: Readonly<Record<'tree' | 'file' | 'database' | 'tar' | 'photos', string>>
  readonly #small: readonly string[]

  /** @param count - files of the tree */
  constructor(directory: string, count: number) {
    const at = (name: string): string => join(directory, name)
    this.paths = { tree: at('tree'), file: at('file'), database: at('database'), tar: at('tar'), photos: at('photos') }
    copyRealTree(this.paths.tree, count)
    copyFileSync(FILE_SOURCE, this.paths.file)
    this.#small = filesBelow(this.paths.tree).filter((path) => statSync(path).size <= MAX_SMALL)
    mkdirSync(this.paths.database)
    using database = this.#open()
    database.exec(
      'CREATE TABLE mail (id INTEGER PRIMARY KEY, path TEXT, seen INT, body BLOB); CREATE INDEX paths ON mail (path)'
    )
    insert(database, this.#small)
  }

  /** Writes random files, which compress as little as photos do. */
  writePhotos(): void {
    mkdirSync(this.paths.photos)
    for (let i = 0; i < PHOTOS.count; i++) writeFileSync(join(this.paths.photos, `${i}.jpg`), randomBytes(PHOTOS.size))
  }

  /** Appends a line to small files from all over the tree. */
  changeFiles(count: number): void {
    for (const path of spaced(this.#small, count)) appendFileSync(path, 'changed\n')
  }

  /** Marks some mails as seen, and adds others. */
  changeDatabase(): void {
    using database = this.#open()
    for (const id of spaced([...this.#small.keys()], DAILY_ROWS))
      database.prepare('UPDATE mail SET seen = seen + 1 WHERE id = ?').run(id)
    insert(database, spaced(this.#small, DAILY_ROWS))
  }

  /** Archives the small files as they are now. */
  async writeTar(): Promise<void> {
    const stdin = this.#small.join('\n')
    const { code, stderr } = await runProgram('tar', ['-cPf', this.paths.tar, '-T', '-'], { stdin })
    if (code !== 0) throw new Error(`tar exited with ${code}: ${stderr}`)
  }

  #open(): DatabaseSync {
    return new DatabaseSync(join(this.paths.database, 'mail.db'))
  }
}

function insert(database: DatabaseSync, paths: readonly string[]): void {
  const statement = database.prepare('INSERT INTO mail VALUES (NULL, ?, 0, ?)')
  database.exec('BEGIN')
  for (const path of paths) statement.run(path, readFileSync(path))
  database.exec('COMMIT')
}

function filesBelow(directory: string): string[] {
  const entries = readdirSync(directory, { recursive: true, withFileTypes: true })
  return entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .sort()
}

/** Up to `count` items at equal distances. */
function spaced<T>(items: readonly T[], count: number): T[] {
  const length = Math.min(count, items.length)
  return Array.from({ length }, (_, i) => items[Math.floor(((i + 0.5) * items.length) / length)]!)
}
