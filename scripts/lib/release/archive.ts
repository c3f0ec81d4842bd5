import {
  copyFileSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { compileCtl } from '../build.ts'
import { licensesOf } from '../licenses.ts'
import { lockedPackage } from '../lockfile.ts'
import { root } from '../project.ts'
import { readRecord } from '../stale.ts'
import { packDirectory } from '../tar.ts'
import { documentsOf } from './documents.ts'
import { currentPlatform, fetchPackage } from './platforms.ts'
import type { Platform } from './platforms.ts'
import { copyProgram, LICENSES, platformAddons, programFiles, withDependencies } from './program-files.ts'
import type { ProgramName } from './program-files.ts'
import { sbom } from './sbom.ts'
import type { BundledPackage } from './sbom.ts'
import { strip } from './strip.ts'

/** The npm package of Bun contains no license texts. */
const BUN_LICENSES = `
Bun includes JavaScriptCore, which is licensed under the GNU Lesser General
Public License 2.1, and other libraries. For the full list, and for
instructions to build Bun with a modified JavaScriptCore, see
https://github.com/oven-sh/bun/blob/main/LICENSE.md. To rebuild this program
with that Bun, run \`npm run build\` in the source repository.
`

/** Properties common to all archives of a release. */
export interface Release {
  readonly version: string
  /** Modification time of all files, in seconds since 1970. */
  readonly time: number
  /** Directory for the archives. */
  readonly destination: string
}

/**
 * Creates the archive of a program for a platform, and its SBOM. Names are those of the Go release: `PROGRAM/PROGRAM`
 * in `PROGRAM_vVERSION_OS-ARCH.tar.gz`.
 */
export async function makeArchive(program: ProgramName, platform: Platform, release: Release): Promise<void> {
  const { version, time, destination } = release
  const name = `${program}_v${version}_${platform.name}`
  const temporary = mkdtempSync(join(tmpdir(), 'ipfs-cluster-archive-'))
  const directory = join(temporary, program)
  try {
    copyProgram(program, join(directory, 'lib'), platform.nodeName)
    const runtimes =
      program === 'ipfs-cluster-ctl' ? [addCtl(directory, platform)] : addNode(program, directory, platform)
    const packages = bundledPackages(program)
    const licenses = licensesOf([...packages, ...runtimes.map((each) => relative(root, fetchPackage(each)))])
    const texts = {
      ...(await documentsOf(program, new Date(time * 1000).toISOString().slice(0, 10))),
      'LICENSES-THIRD-PARTY.txt': runtimes.includes(platform.bun) ? licenses + BUN_LICENSES : licenses
    }
    for (const [path, text] of Object.entries(texts)) {
      mkdirSync(dirname(join(directory, path)), { recursive: true })
      writeFileSync(join(directory, path), text)
    }
    for (const file of LICENSES) copyFileSync(join(root, file), join(directory, file))
    if (program === 'ipfs-cluster-service') {
      cpSync(join(root, 'deploy/systemd'), join(directory, 'systemd'), { recursive: true })
    }
    await packDirectory(directory, join(destination, `${name}.tar.gz`), time)
    const subject = { name: program, version, license: 'MIT OR Apache-2.0', time }
    const addons = platformAddons(program, platform.nodeName)
    writeFileSync(
      join(destination, `${name}.cdx.json`),
      sbom(subject, [...packages.map(lockedPackage), ...addons, ...runtimes])
    )
  } finally {
    rmSync(temporary, { recursive: true, force: true })
  }
}

/** Adds the script that starts the program, and Node if the platform has it. */
function addNode(program: ProgramName, directory: string, { node }: Platform): BundledPackage[] {
  renameSync(join(directory, 'lib/bin', program), join(directory, program))
  if (node === undefined) return []
  const executable = readFileSync(join(fetchPackage(node), 'bin/node'))
  writeFileSync(join(directory, 'lib/bin/node'), strip(executable), { mode: 0o755 })
  return [{ ...node, cpe: `cpe:2.3:a:nodejs:node.js:${node.version}:*:*:*:*:*:*:*` }]
}

/** Adds the executable, which starts the Node bundle in `lib` for some commands. */
function addCtl(directory: string, { nodeName, bun }: Platform): BundledPackage {
  const outfile = join(directory, 'ipfs-cluster-ctl')
  if (nodeName === currentPlatform().nodeName) {
    compileCtl({ outfile })
  } else {
    const executablePath = join(fetchPackage(bun), 'bin/bun')
    compileCtl({ outfile, target: `bun-${nodeName}`, executablePath })
  }
  return bun
}

/** Directories of all third-party packages in a program, relative to the root. */
function bundledPackages(program: ProgramName): string[] {
  const { directory, packages } = programFiles(program)
  const bundles = join(root, 'packages', directory, 'dist/bundle')
  const products = readdirSync(bundles).filter((name) => name.endsWith('.mjs'))
  const bundled = products.flatMap((name) => readRecord(join(bundles, name)).packages)
  const loaded = [...withDependencies(packages)].map((name) => `node_modules/${name}`)
  return [...new Set([...bundled, ...loaded])].sort()
}
