/**
 * The test commands: `node scripts/test.ts unit|default|system|go|long [ARGUMENT ...]`. CONTRIBUTING.md describes them.
 * Arguments are passed to Jest. The last line of the output is `N passed, N failed, N skipped`.
 */
import { chmodSync, existsSync, mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buildArgv } from 'jest'
import { failWith, restoreOwner, root, run, toolPath } from './lib/project.ts'
import { createMinimalPath } from './lib/testing/minimal-path.ts'
import { describeMissing, findMissing, installPackages, toolsPath } from './lib/testing/prerequisites.ts'
import type { Command } from './lib/testing/selection.ts'
import { selectFiles } from './lib/testing/selection.ts'
import type { Suite } from './lib/testing/suites.ts'
import { needsOf, SUITES } from './lib/testing/suites.ts'

interface Counts {
  passed: number
  failed: number
  skipped: number
}

const JEST = toolPath('jest/bin/jest.js')

/** Command prefix for a network namespace that has only a loopback interface. */
const ISOLATED = ['unshare', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh']

const [name, ...args] = process.argv.slice(2)
const command = (['unit', ...SUITES] as const).find((each) => each === name)
if (command === undefined) failWith(`usage: node scripts/test.ts unit|${SUITES.join('|')} [ARGUMENT ...]`)
// Exits after --help.
const argv = await buildArgv(args).catch(failWith)
process.on('exit', restoreOwner)
const counts = await runCommand(command, select(command))
// These modes have no single result.
if (![argv.watch, argv.watchAll, argv.listTests, argv.showConfig, argv.clearCache].includes(true)) {
  process.stdout.write(`\n${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped\n`)
  if (counts.passed === 0) process.exitCode = 1
}
if (counts.failed > 0) process.exitCode = 1

function select(command: Command): string[] {
  // With --findRelatedTests, the arguments are sources instead of patterns.
  const patterns = argv.findRelatedTests === true ? [] : [...argv._.map(String), ...(argv.testPathPatterns ?? [])]
  try {
    return selectFiles(command, { patterns, projects: argv.selectProjects })
  } catch (err) {
    failWith(err)
  }
}

async function runCommand(suite: Command, files: readonly string[]): Promise<Counts> {
  // Unit tests import the sources and have no prerequisites, so Jest starts at once.
  if (suite === 'unit') return await runJest('default', ['--selectProjects', 'unit'])

  const needs = needsOf(files)
  // The slower suites run ctl as it is released.
  await installPackages(suite === 'default' ? needs : ['bun', ...needs])
  const missing = findMissing(needs)
  if (missing.length > 0) {
    const canInstall = missing.some(({ advice }) => advice === undefined)
    const hint = canInstall ? `\nTo install them in one step, run as root: npm run install-tools -- ${suite}` : ''
    failWith(describeMissing(missing) + hint)
  }

  await build().catch(failWith)
  // Some tests run Kubo or a Go peer beside hosts in the process of Jest. Long tests download packages.
  const isIsolated = needs.includes('namespaces') && suite !== 'long'
  return await runJest(suite, [], isIsolated ? ISOLATED : [])
}

async function build(): Promise<void> {
  // Loaded on demand, so that unit tests start sooner.
  const { buildPrograms } = await import('./lib/build.ts')
  await buildPrograms((text) => process.stderr.write(`${text}\n`))
  process.env['IPFS_CLUSTER_TEST_BUILT'] = '1'
}

/** @param prefix - command prefix of Jest */
async function runJest(suite: Suite, options: readonly string[], prefix: readonly string[] = []): Promise<Counts> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'ipfs-cluster-test-'))
  // Some tests run programs as another user, who needs the same PATH.
  chmodSync(directory.path, 0o755)
  const file = join(directory.path, 'counts.json')
  const PATH = suite === 'default' ? createMinimalPath(join(directory.path, 'bin')) : toolsPath()
  // Reporters on the command line replace those of the configuration.
  const reporters = argv.reporters === undefined ? [] : ['--reporters', join(root, 'scripts/jest/strict-reporter.mjs')]
  const [program = '', ...rest] = [...prefix, process.execPath, JEST, ...args, ...options, ...reporters]
  const code = await run(program, rest, {
    ...process.env,
    PATH,
    IPFS_CLUSTER_TEST_SUITE: suite,
    IPFS_CLUSTER_TEST_COUNTS: file
  })
  const counts: Counts = existsSync(file)
    ? JSON.parse(readFileSync(file, 'utf8'))
    : { passed: 0, failed: 0, skipped: 0 }
  // Jest can also fail without a failed test, for example after a signal.
  return code === 0 ? counts : { ...counts, failed: Math.max(counts.failed, 1) }
}
