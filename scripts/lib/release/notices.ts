import { copyFileSync, globSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { licensesOf } from '../licenses.ts'
import { lockedPackage } from '../lockfile.ts'
import { root } from '../project.ts'
import { readRecord } from '../stale.ts'
import { addonNotices, asLicense, inlineNotices, noticesOf } from './native-notices.ts'
import { fetchPackage } from './platforms.ts'
import type { Platform } from './platforms.ts'
import { LICENSES, platformAddons, programFiles, withDependencies } from './program-files.ts'
import type { ProgramName } from './program-files.ts'
import type { BundledPackage, Contents } from './sbom.ts'

/** What an archive or the image was assembled from. */
export interface Distribution {
  readonly programs: readonly ProgramName[]
  readonly platform: Platform
  /** Node or Bun, if it is included. */
  readonly runtime: BundledPackage | undefined
}

/**
 * Adds our license and `LICENSES-THIRD-PARTY.txt` to a directory that has the programs.
 *
 * @returns the third-party software, for the SBOM
 * @throws Error if native code or WebAssembly in the directory has no notices
 */
export function addNotices(directory: string, { programs, platform, runtime }: Distribution): Contents {
  const bundled = [...new Set(programs.flatMap(bundledPackages))].sort()
  const runtimes = runtime === undefined ? [] : [runtime]
  const notices = [
    ...addonNotices(directory),
    ...inlineNotices(bundled.map((each) => join(root, each))),
    // The license file of Node covers the libraries in it. Bun has no such file.
    ...(runtime === platform.bun ? noticesOf(runtime) : [])
  ]
  const text = licensesOf(
    [...bundled, ...runtimes.map((each) => relative(root, fetchPackage(each)))],
    notices.map(asLicense)
  )
  writeFileSync(join(directory, 'LICENSES-THIRD-PARTY.txt'), text)
  for (const file of LICENSES) copyFileSync(join(root, file), join(directory, file))
  const addons = programs.flatMap((program) => platformAddons(program, platform.nodeName))
  return { packages: [...bundled.map(lockedPackage), ...addons, ...runtimes], embedded: notices }
}

/** Directories of all third-party packages in a program and its web console, relative to the root. */
function bundledPackages(program: ProgramName): string[] {
  const { directory, packages } = programFiles(program)
  const bundles = join(root, 'packages', directory, 'dist/bundle')
  const products = globSync(['*.mjs', 'console/index.html'], { cwd: bundles })
  const bundled = products.flatMap((name) => readRecord(join(bundles, name)).packages)
  return [...bundled, ...Array.from(withDependencies(packages), (name) => `node_modules/${name}`)]
}
