import { hash } from 'node:crypto'
import * as fs from 'node:fs'
import { dirname } from 'node:path'

/** Writes files below a directory, and creates their parents. */
export function writeTree(root: string, files: Readonly<Record<string, string | Uint8Array>>): void {
  for (const [path, content] of Object.entries(files)) {
    fs.mkdirSync(dirname(`${root}/${path}`), { recursive: true })
    fs.writeFileSync(`${root}/${path}`, content)
  }
}

/** Describes each entry below a directory, by its path. The result is empty if the directory does not exist. */
export function readTree(
  root: string,
  describe: (path: string, stats: fs.BigIntStats) => string = contentOf
): Record<string, string> {
  const paths = fs.existsSync(root) ? fs.readdirSync(root, { recursive: true, encoding: 'utf8' }) : []
  const entryOf = (path: string): string =>
    describe(`${root}/${path}`, fs.lstatSync(`${root}/${path}`, { bigint: true }))
  return Object.fromEntries(paths.map((path) => [path, entryOf(path)]))
}

/** Returns a short text itself, and the hash of a long one. */
export function contentOf(path: string, stats: fs.BigIntStats): string {
  if (stats.isDirectory()) return 'directory'
  if (stats.isSymbolicLink()) return `link to ${fs.readlinkSync(path)}`
  return stats.size < 100 ? fs.readFileSync(path, 'utf8') : hash('sha1', fs.readFileSync(path))
}
