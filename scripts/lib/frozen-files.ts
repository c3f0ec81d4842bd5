/** The list of all frozen fixtures, with their hashes (docs/dev/spec/formats.md#frozen-fixtures). It only grows. */
import { spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** One line for each file, in the format of `sha256sum`. */
export const FROZEN_LIST = 'scripts/frozen-files.sha256'

/** The hash of each file, by its path from the root of the repository. */
type Hashes = Map<string, string>

const SKIPPED = new Set(['node_modules', 'dist'])

/** @returns one message for each frozen file that has changed, has disappeared or is not listed */
export function checkFrozenFiles(root: string): string[] {
  const listed = readList(root)
  const found = hashFiles(root)
  const problems: string[] = []
  for (const [path, digest] of listed) {
    if (found.get(path) === digest) continue
    const state = found.has(path) ? 'has changed' : 'has disappeared'
    problems.push(`${path} ${state}. Restore it from Git, and put new data into a new file.`)
  }
  for (const path of found.keys())
    if (!listed.has(path)) problems.push(`${path} is not listed. To add new files, run: npm run freeze`)
  for (const [path, digest] of everListed(root))
    if (listed.get(path) !== digest)
      problems.push(`${FROZEN_LIST} has lost the line "${digest}  ${path}". Restore the line and its file from Git.`)
  return problems
}

/**
 * Adds the files that are not listed. Never changes a line.
 *
 * @returns their paths
 */
export function listNewFrozenFiles(root: string): string[] {
  const listed = readList(root)
  const added = [...hashFiles(root)].filter(([path]) => !listed.has(path))
  const entries = [...listed, ...added].sort(([a], [b]) => (a < b ? -1 : 1))
  writeFileSync(join(root, FROZEN_LIST), entries.map(([path, digest]) => `${digest}  ${path}\n`).join(''))
  return added.map(([path]) => path)
}

function readList(root: string): Hashes {
  const file = join(root, FROZEN_LIST)
  return new Map(existsSync(file) ? entriesOf(readFileSync(file, 'utf8'), /^([\da-f]{64}) {2}(.+)$/gm) : [])
}

/** The lines that any commit has added to the list. Without Git or its history, there are none. */
function everListed(root: string): [path: string, digest: string][] {
  const args = ['log', '--patch', '--no-color', '--no-ext-diff', '--full-history', '--format=', '--', FROZEN_LIST]
  const { status, stdout } = spawnSync('git', args, { cwd: root, encoding: 'utf8', maxBuffer: Infinity })
  return status === 0 ? entriesOf(stdout, /^\+([\da-f]{64}) {2}(.+)$/gm) : []
}

function entriesOf(text: string, line: RegExp): [path: string, digest: string][] {
  return Array.from(text.matchAll(line), ([, digest = '', path = '']) => [path, digest])
}

function hashFiles(root: string): Hashes {
  return new Map(frozenFiles(root, '').map((path) => [path, hash('sha256', readFileSync(join(root, path)))]))
}

/** @param directory - empty, or a path from the root that ends with a slash */
function frozenFiles(root: string, directory: string): string[] {
  const isFrozen = directory.includes('fixtures/frozen/')
  return readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = directory + entry.name
    if (!entry.isDirectory()) return isFrozen && entry.name !== '.DS_Store' ? [path] : []
    return !isFrozen && (SKIPPED.has(entry.name) || entry.name.startsWith('.')) ? [] : frozenFiles(root, `${path}/`)
  })
}
