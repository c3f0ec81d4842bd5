import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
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
  writeSums(join(destination, PACKAGES_DIRECTORY))
}

/** Writes the hashes of all files in a directory, in the format of `sha256sum`. */
function writeSums(directory: string): void {
  const entries = readdirSync(directory, { withFileTypes: true }).filter((entry) => entry.isFile())
  const names = entries.map(({ name }) => name).sort()
  const lines = names.map((name) => `${sha256(join(directory, name))}  ${name}\n`)
  writeFileSync(join(directory, SUMS), lines.join(''))
}

function sha256(path: string): string {
  return createHash('sha256').update(readFileSync(path)).digest('hex')
}
