/** `npm run bench`: builds what is stale and measures the programs. */
import { join } from 'node:path'
import { buildPrograms } from './lib/build.ts'
import { root, runNode, SOURCE_CONDITION } from './lib/project.ts'
import { installTool } from './lib/tools.ts'

await installTool('bun')
await installTool('browser')
await buildPrograms((text) => process.stderr.write(`${text}\n`))
process.exitCode = await runNode([
  `--conditions=${SOURCE_CONDITION}`,
  join(root, 'bench/main.ts'),
  ...process.argv.slice(2)
])
