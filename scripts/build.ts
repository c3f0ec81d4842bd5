/**
 * `npm run build`: builds the programs that are missing or out of date. `--compile` first installs Bun, so that this
 * and later builds compile ctl to an executable, as in releases.
 */
import { parseArgs } from 'node:util'
import { buildPrograms } from './lib/build.ts'
import { failWith } from './lib/project.ts'
import { installTool } from './lib/tools.ts'

try {
  const { values } = parseArgs({ options: { compile: { type: 'boolean' } } })
  if (values.compile) await installTool('bun')
  await buildPrograms((text) => process.stderr.write(`${text}\n`))
} catch (err) {
  failWith(err)
}
