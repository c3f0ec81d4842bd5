/**
 * `npm run docs-api`: writes the API pages of the packages that other programs can use, in `dist/api`. A link in a
 * docstring that leads nowhere is an error.
 */
import { runNode } from './lib/project.ts'
import { installTool } from './lib/tools.ts'

const directory = await installTool('typedoc')
const typedoc = [`${directory}/node_modules/typedoc/bin/typedoc`, '--options', `${directory}/typedoc.json`]
// TypeDoc reads what packages import from each other from their declaration files.
const code = await runNode([`${import.meta.dirname}/typecheck.ts`])
process.exitCode = code === 0 ? await runNode(typedoc) : code
