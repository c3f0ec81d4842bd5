/**
 * `node scripts/copy-programs.ts DIRECTORY [ARCHITECTURE]`: builds the programs for Linux and copies them to a directory. Run
 * by the Dockerfile. ARCHITECTURE is a name used by containers, such as `amd64`.
 *
 * @default ARCHITECTURE - the one of this machine
 */
import { buildPrograms } from './lib/build.ts'
import { copyProgram, PROGRAMS } from './lib/release/program-files.ts'

const [directory, architecture = ''] = process.argv.slice(2)
if (directory === undefined) throw new Error('usage: copy-programs.ts DIRECTORY [ARCHITECTURE]')
const arch = architecture === '' ? process.arch : architecture.replace('amd64', 'x64')
await buildPrograms((text) => process.stderr.write(`${text}\n`))
// The Node that builds has the same C library as the one in the image.
const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } }
const libc = header.glibcVersionRuntime === undefined ? 'musl' : 'gnu'
for (const program of PROGRAMS) copyProgram(program, directory, `linux-${arch}`, libc)
