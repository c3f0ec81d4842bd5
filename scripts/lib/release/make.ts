import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { manifests, packPackages } from '../pack.ts'
import { makeArchive } from './archive.ts'
import type { Release } from './archive.ts'
import type { Platform } from './platforms.ts'
import { PROGRAMS } from './program-files.ts'

/** File name of the hashes in a directory. */
const SUMS = 'SHA256SUMS'

/** Directory of the npm packages in that of the release. */
export const PACKAGES_DIRECTORY = 'npm'

/** Creates all files of a release, replacing existing ones. The programs must be built. */
export async function makeRelease(
  release: Release,
  platforms: readonly Platform[],
  log: (text: string) => void
): Promise<void> {
  const { destination } = release
  rmSync(destination, { recursive: true, force: true })
  mkdirSync(destination, { recursive: true })
  for (const platform of platforms) {
    for (const program of PROGRAMS) {
      log(`Packing ${program} for ${platform.name}`)
      await makeArchive(program, platform, release)
    }
  }
  log('Packing the npm packages')
  await packPackages(manifests(), join(destination, PACKAGES_DIRECTORY))
  writeSums(destination)
}

/** Writes the checksums of the release in a directory. */
export function writeSums(destination: string): void {
  for (const directory of [destination, join(destination, PACKAGES_DIRECTORY)]) {
    writeFileSync(join(directory, SUMS), sumsOf(directory))
  }
}

/**
 * Verifies that a release has the archives of this version for the platforms, and is unchanged since it was built.
 *
 * @throws Error if a file is missing, added or changed
 */
export function verifyRelease({ version, destination }: Release, platforms: readonly Pick<Platform, 'name'>[]): void {
  const next = 'Build the release with npm run release -- --dry-run, and test it'
  const archives = platforms.flatMap(({ name }) => PROGRAMS.map((program) => `${program}_v${version}_${name}.tar.gz`))
  const required = [...archives, SUMS, join(PACKAGES_DIRECTORY, SUMS)]
  const missing = required.find((path) => !existsSync(join(destination, path)))
  if (missing !== undefined) throw new Error(`${destination} has no ${missing}. ${next}`)
  for (const directory of [destination, join(destination, PACKAGES_DIRECTORY)]) {
    if (readFileSync(join(directory, SUMS), 'utf8') !== sumsOf(directory)) {
      throw new Error(`the files in ${directory} do not match ${SUMS}. ${next}`)
    }
  }
}

/** The hashes of all files in a directory, in the format of `sha256sum`. */
function sumsOf(directory: string): string {
  const entries = readdirSync(directory, { withFileTypes: true }).filter((each) => each.isFile() && each.name !== SUMS)
  const names = entries.map(({ name }) => name).sort()
  return names.map((name) => `${sha256(join(directory, name))}  ${name}\n`).join('')
}

function sha256(path: string): string {
  return createHash('sha256').update(readFileSync(path)).digest('hex')
}
