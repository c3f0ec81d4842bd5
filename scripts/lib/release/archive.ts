import { cpSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { compileCtl } from '../build.ts'
import { root } from '../project.ts'
import { packDirectory } from '../tar.ts'
import { documentsOf } from './documents.ts'
import { addNotices } from './notices.ts'
import { currentPlatform, fetchPackage } from './platforms.ts'
import type { Platform } from './platforms.ts'
import { copyNode, copyProgram } from './program-files.ts'
import type { ProgramName } from './program-files.ts'
import { sbom } from './sbom.ts'
import type { BundledPackage } from './sbom.ts'

const FOLLOWER_UNIT = 'ipfs-cluster-follow@.service'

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
    const runtime = program === 'ipfs-cluster-ctl' ? addCtl(directory, platform) : addNode(program, directory, platform)
    const contents = addNotices(directory, { programs: [program], platform, runtime })
    const texts = await documentsOf(program, new Date(time * 1000).toISOString().slice(0, 10))
    for (const [path, text] of Object.entries(texts)) {
      mkdirSync(dirname(join(directory, path)), { recursive: true })
      writeFileSync(join(directory, path), text)
    }
    if (program === 'ipfs-cluster-service') {
      const filter = (path: string): boolean => !path.endsWith(FOLLOWER_UNIT)
      cpSync(join(root, 'deploy/systemd'), join(directory, 'systemd'), { recursive: true, filter })
    }
    if (program === 'ipfs-cluster-follow')
      cpSync(join(root, 'deploy/systemd', FOLLOWER_UNIT), join(directory, 'systemd', FOLLOWER_UNIT))
    await packDirectory(directory, join(destination, `${name}.tar.gz`), time)
    writeFileSync(join(destination, `${name}.cdx.json`), sbom({ name: program, version, time }, contents))
  } finally {
    rmSync(temporary, { recursive: true, force: true })
  }
}

/** Adds the script that starts the program, and Node if the platform has it. */
function addNode(program: ProgramName, directory: string, { node }: Platform): BundledPackage | undefined {
  renameSync(join(directory, 'lib/bin', program), join(directory, program))
  return node && copyNode(node, join(directory, 'lib'))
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
