/**
 * `npm run install-tools -- SUITE ... [PATTERN ...]`: installs the missing prerequisites of test suites on Debian or
 * Ubuntu, or only those of the files that match a pattern. Debian packages need root; all other tools stay in the repository.
 */
import { failWith, restoreOwner, run } from './lib/project.ts'
import type { Missing } from './lib/testing/prerequisites.ts'
import { describeMissing, findMissing, findProgram, installPackages } from './lib/testing/prerequisites.ts'
import type { Command } from './lib/testing/selection.ts'
import { COMMANDS, selectFiles } from './lib/testing/selection.ts'
import { needsOf } from './lib/testing/suites.ts'

const names = new Set(process.argv.slice(2))
const suites = COMMANDS.filter((command) => names.has(command))
const patterns = [...names.difference(new Set(suites))]
if (suites.length === 0) {
  failWith(`usage: npm run install-tools -- SUITE ... [PATTERN ...]\nSuites: ${COMMANDS.join(', ')}`)
}

const needs = needsOf(suites.flatMap(select))
process.on('exit', restoreOwner)
await installPackages(needs).catch(failWith)
const missing = findMissing(needs)
const packages = [...new Set(missing.flatMap((each) => each.packages ?? []))]
const commands = [
  ...(packages.length > 0
    ? ['apt-get update', `apt-get install -y --no-install-recommends ${packages.join(' ')}`]
    : []),
  ...missing.flatMap(({ command }) => command ?? [])
]

const obstacles = findObstacles()
if (obstacles.length > 0) failWith(describeMissing(obstacles))
for (const command of commands) {
  process.stderr.write(`$ ${command}\n`)
  const code = await run('sh', ['-c', command], { ...process.env, DEBIAN_FRONTEND: 'noninteractive' })
  if (code !== 0) failWith(`The command failed with exit code ${code}. Fix the error above, then try again.`)
}
const left = findMissing(needs)
if (left.length > 0) failWith(describeMissing(left))
process.stderr.write(`All prerequisites are installed: ${needs.join(', ')}\n`)

function select(suite: Command): string[] {
  try {
    return selectFiles(suite, { patterns })
  } catch (err) {
    failWith(err)
  }
}

/** Reasons why the commands cannot run on this machine. */
function findObstacles(): Missing[] {
  const lacks = (program: string): boolean =>
    commands.some((command) => command.startsWith(`${program} `)) && findProgram(program) === undefined
  return [
    ...(packages.length > 0 ? findMissing(['root']) : []),
    ...(lacks('apt-get')
      ? [{ problem: 'apt-get is not on PATH', advice: `install the equivalents of: ${packages.join(' ')}` }]
      : []),
    ...(lacks('micromamba')
      ? [{ problem: 'micromamba is not on PATH', advice: 'install it: https://mamba.readthedocs.io' }]
      : [])
  ]
}
