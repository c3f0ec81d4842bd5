/** `npm run typecheck`: checks the types of all packages, tests and scripts. */
import { runNode, toolPath } from './lib/project.ts'
import { installTool } from './lib/tools.ts'

// For the types that the browser tests import.
await installTool('browser')
// The native compiler takes a third of the CPU time. Generators need the API of `typescript`, the one in JavaScript.
const compiler = toolPath('typescript-native/bin/tsc')
process.exitCode = await runNode([compiler, '-b', 'tsconfig.json', ...process.argv.slice(2)])
