import type { Dirent } from 'node:fs'
import { createReadStream, readFileSync } from 'node:fs'
import { lstat, readdir, stat } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'

/** Bytes per read. */
const CHUNK_SIZE = 256 * 1024

/** A file to add. */
export interface SourceFile {
  /** Local path. */
  path: string
  /** Path in the added directory, beginning with the name of that. */
  name: string
  size: number
}

/** A file, or a directory with all its files. */
export interface Source {
  name: string
  isDirectory: boolean
  files: SourceFile[]
  size: number
}

/**
 * Lists the files to add. Skips hidden files, like `ipfs-cluster-ctl add -r`, as well as links and special files in a
 * directory.
 *
 * @throws Error if the path does not exist or has no files to add
 */
export async function readSource(path: string): Promise<Source> {
  const root = resolve(path)
  const name = basename(root)
  const info = await stat(root).catch(() => {
    throw new Error(`${path} does not exist. Specify a file or directory, for example "npm start -- ./photos".`)
  })
  if (info.isFile())
    return { name, isDirectory: false, files: [{ path: root, name, size: info.size }], size: info.size }
  if (!info.isDirectory()) throw new Error(`${path} is neither a file nor a directory`)

  const files = await Array.fromAsync(walk(root, name))
  if (files.length === 0) throw new Error(`${path} contains no file to add`)
  return { name, isDirectory: true, files, size: files.reduce((sum, file) => sum + file.size, 0) }
}

/** Content of a file in chunks. Small files are read synchronously, which is ten times as fast. */
export async function* contentOf({ path, size }: SourceFile): AsyncGenerator<Buffer, void, undefined> {
  if (size <= CHUNK_SIZE) yield readFileSync(path)
  else yield* createReadStream(path, { highWaterMark: CHUNK_SIZE }) as AsyncIterable<Buffer>
}

async function* walk(directory: string, name: string): AsyncIterable<SourceFile> {
  const entries = await readdir(directory, { withFileTypes: true })
  for (const entry of entries.sort(byName)) {
    if (entry.name.startsWith('.')) continue
    const path = join(directory, entry.name)
    if (entry.isDirectory()) yield* walk(path, `${name}/${entry.name}`)
    else if (entry.isFile()) yield { path, name: `${name}/${entry.name}`, size: (await lstat(path)).size }
  }
}

function byName(a: Dirent, b: Dirent): number {
  return a.name < b.name ? -1 : 1
}
