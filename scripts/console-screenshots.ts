/**
 * `npm run console-screenshots [-- NAME ...]`: makes the screenshots of the web console for docs/images/console, all or those of some
 * screens. Needs a Chromium.
 */
import { join } from 'node:path'
import { buildPrograms } from './lib/build.ts'
import { root, runNode, SOURCE_CONDITION } from './lib/project.ts'
import { installTool } from './lib/tools.ts'

await installTool('browser')
await buildPrograms((text) => process.stderr.write(`${text}\n`))
process.exitCode = await runNode([
  `--conditions=${SOURCE_CONDITION}`,
  join(root, 'e2e/harness/programs/console-screenshots.ts'),
  ...process.argv.slice(2)
])
