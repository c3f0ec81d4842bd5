/** `npm run freeze`: adds the new files of all `fixtures/frozen` directories to their list. They must then never change. */
import { checkFrozenFiles, listNewFrozenFiles } from './lib/frozen-files.ts'
import { failWith, root } from './lib/project.ts'

for (const path of listNewFrozenFiles(root)) process.stdout.write(`Listed ${path}\n`)
const problems = checkFrozenFiles(root)
if (problems.length > 0) failWith(problems.join('\n'))
