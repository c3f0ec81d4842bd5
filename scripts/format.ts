/** `npm run format`: formats all files. */
import { runNode, toolPath } from './lib/project.ts'

process.exitCode = await runNode([toolPath('oxfmt/bin/oxfmt')])
