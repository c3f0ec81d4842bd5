/** `npm run typecheck`: checks the types of all packages, tests and scripts. */
import { runNode, toolPath } from './lib/project.ts'

// The native compiler takes a third of the CPU time. ESLint and TypeDoc need `typescript`, the one in JavaScript.
const compiler = toolPath('typescript-native/bin/tsc')
process.exitCode = await runNode([compiler, '-b', 'tsconfig.json', ...process.argv.slice(2)])
