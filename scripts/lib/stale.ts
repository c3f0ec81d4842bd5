import { createHash } from 'node:crypto'
import { existsSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { packagesOf } from './licenses.ts'
import { root } from './project.ts'

/** Inputs of a build product, to determine whether it is up to date. */
interface BuildRecord {
  /** Hash of the lockfile, the build scripts and their options. */
  recipe: string
  /** Hashes of the source files in this repository, by path. */
  inputs: { [path: string]: string }
  /** Directories of the npm packages in the product, relative to the root. */
  packages: string[]
}

/** True if a product is missing or out of date. */
export function isStale(product: string, recipe: string): boolean {
  if (!existsSync(product) || !existsSync(recordPath(product))) return true
  const record = readRecord(product)
  if (record.recipe !== recipe) return true
  return Object.entries(record.inputs).some(([path, hash]) => hashFile(path) !== hash)
}

/** Reads the build record of a product. */
export function readRecord(product: string): Readonly<BuildRecord> {
  return JSON.parse(readFileSync(recordPath(product), 'utf8')) as BuildRecord
}

/**
 * Writes the build record of a product. Files of npm packages are covered by the hash of the lockfile.
 *
 * @param since - start of the build in milliseconds. Files changed later count as changed, since the build may have
 *   read the old or the new content
 */
export function writeRecord(product: string, recipe: string, inputs: Iterable<string>, since: number): void {
  const paths = [...inputs]
  const own = paths.filter((path) => !path.includes('node_modules/')).sort()
  const noted = own.map((path) => [path, isNewer(path, since) ? 'written during the build' : hashFile(path)])
  const record: BuildRecord = {
    recipe,
    inputs: Object.fromEntries(noted) as { [path: string]: string },
    packages: [...packagesOf(paths)].sort()
  }
  // A record that a full disk has truncated would fail every later build.
  const temporary = recordPath(`${product}.new`)
  writeFileSync(temporary, JSON.stringify(record))
  renameSync(temporary, recordPath(product))
}

/** Hash of the lockfile, the build scripts and further strings. */
export function recipeHash(files: readonly string[], ...words: readonly string[]): string {
  const hash = createHash('sha256').update(readFileSync(join(root, 'package-lock.json')))
  for (const file of files) hash.update(readFileSync(file))
  return hash.update(words.join('\0')).digest('hex')
}

function recordPath(product: string): string {
  return `${product}.made-from.json`
}

function isNewer(path: string, since: number): boolean {
  return (statSync(join(root, path), { throwIfNoEntry: false })?.mtimeMs ?? 0) >= since
}

function hashFile(path: string): string {
  const absolute = join(root, path)
  if (!existsSync(absolute) || !statSync(absolute).isFile()) return 'missing'
  return createHash('sha256').update(readFileSync(absolute)).digest('base64')
}
