/**
 * `node scripts/copy-programs.ts DIRECTORY [ARCHITECTURE]`: builds the programs for Linux, and copies them to a directory
 * with Node, the notices and the SBOM. Run by the Dockerfile. ARCHITECTURE is a name used by containers, such as `amd64`.
 *
 * @default ARCHITECTURE - the one of this machine
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildPrograms } from './lib/build.ts'
import { failWith, root } from './lib/project.ts'
import { addNotices } from './lib/release/notices.ts'
import { currentPlatform, PLATFORMS } from './lib/release/platforms.ts'
import { copyNode, copyProgram, PROGRAMS } from './lib/release/program-files.ts'
import { sbom } from './lib/release/sbom.ts'

const [directory, architecture = ''] = process.argv.slice(2)
if (directory === undefined) failWith('usage: copy-programs.ts DIRECTORY [ARCHITECTURE]')
const platform =
  architecture === '' ? currentPlatform() : PLATFORMS.find(({ name }) => name === `linux-${architecture}`)
if (platform?.node === undefined) failWith('cannot build the image for this platform. Use linux/amd64 or linux/arm64')
await buildPrograms((text) => process.stderr.write(`${text}\n`))
for (const program of PROGRAMS) copyProgram(program, directory, platform.nodeName)
const contents = addNotices(directory, { programs: PROGRAMS, platform, runtime: copyNode(platform.node, directory) })
const { version } = JSON.parse(readFileSync(join(root, 'lerna.json'), 'utf8')) as { version: string }
writeFileSync(join(directory, 'sbom.cdx.json'), sbom({ name: 'ipfs-cluster', version }, contents))
