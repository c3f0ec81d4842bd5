/**
 * The test commands: `node scripts/test.ts unit|default|gate|system|go|long [ARGUMENT ...]`. CONTRIBUTING.md describes
 * them. Arguments other than `--record` are passed to Jest. The last line of the output is `N passed, N failed, N skipped`.
 */
import { chmodSync, existsSync, mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buildArgv } from 'jest'
import { failWith, restoreOwner, root, run, toolPath } from './lib/project.ts'
import { createMinimalPath } from './lib/testing/minimal-path.ts'
import { describeMissing, findMissing, installPackages, toolsPath } from './lib/testing/prerequisites.ts'
import { Recording } from './lib/testing/recording.ts'
import type { Command } from './lib/testing/selection.ts'
import { COMMANDS, describeFailures, selectFiles } from './lib/testing/selection.ts'
import { needsOf } from './lib/testing/suites.ts'
import { findDifferences, readTable } from './lib/testing/tiers.ts'

/** The result of a run, as scripts/jest/strict-reporter.mjs writes it. */
interface Summary {
  passed: number
  failed: number
  skipped: number
  failedFiles: string[]
  /** Seconds by path, of the files that have passed all their tests. */
  wallTimes: Record<string, number>
}

const JEST = toolPath('jest/bin/jest.js')

/** Command prefix for a network namespace that has only a loopback interface. */
const ISOLATED = ['unshare', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh']

const [name, ...words] = process.argv.slice(2)
const command = COMMANDS.find((each) => each === name)
if (command === undefined) failWith(`usage: node scripts/test.ts ${COMMANDS.join('|')} [ARGUMENT ...]`)
const runsSystemTests = command === 'gate' || command === 'system'
const records = words.includes('--record')
if (records && !runsSystemTests) failWith('Only system tests have recorded times. Use --record with test:system.')
const args = words.filter((word) => word !== '--record')
// Exits after --help.
const argv = await buildArgv(args).catch(failWith)
if (records && argv.testNamePattern !== undefined) failWith('--record measures complete files. Remove -t.')
if (argv.shard !== undefined && !isShard(argv.shard)) {
  failWith(`--shard=${argv.shard} is not a shard. Use INDEX/COUNT with an index from 1 to the count, such as 2/5.`)
}
process.on('exit', restoreOwner)
const { failedFiles, ...counts } = await runCommand(command, select(command)).catch(failWith)
const [firstFailed, ...otherFailed] = failedFiles
if (firstFailed !== undefined) process.stderr.write(`\n${describeFailures([firstFailed, ...otherFailed])}`)
// These modes have no single result.
if (![argv.watch, argv.watchAll, argv.listTests, argv.showConfig, argv.clearCache].includes(true)) {
  process.stdout.write(`\n${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped\n`)
  if (counts.passed === 0) process.exitCode = 1
}
if (counts.failed > 0) process.exitCode = 1

function isShard(text: string): boolean {
  const [, index, count] = /^([1-9]\d*)\/(\d+)$/.exec(text) ?? []
  return Number(index) <= Number(count)
}

function select(command: Command): string[] {
  // With --findRelatedTests, the arguments are sources instead of patterns.
  const patterns = argv.findRelatedTests === true ? [] : [...argv._.map(String), ...(argv.testPathPatterns ?? [])]
  try {
    // A new file can run by name before it has a tier.
    const differences = runsSystemTests && patterns.length === 0 ? compareTable() : []
    if (differences.length > 0) throw new Error(differences.join('\n'))
    return selectFiles(command, { patterns, projects: argv.selectProjects })
  } catch (err) {
    failWith(err)
  }
}

function compareTable(): string[] {
  return findDifferences(readTable(), selectFiles('system', {}))
}

async function runCommand(suite: Command, files: readonly string[]): Promise<Summary> {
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

  await build()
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
async function runJest(suite: Command, options: readonly string[], prefix: readonly string[] = []): Promise<Summary> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'ipfs-cluster-test-'))
  // Some tests run programs as another user, who needs the same PATH.
  chmodSync(directory.path, 0o755)
  const file = join(directory.path, 'summary.json')
  using recording = records ? new Recording(directory.path) : undefined
  const PATH = suite === 'default' ? createMinimalPath(join(directory.path, 'bin')) : toolsPath()
  // Reporters on the command line replace those of the configuration.
  const reporters = argv.reporters === undefined ? [] : ['--reporters', join(root, 'scripts/jest/strict-reporter.mjs')]
  const [program = '', ...rest] = [...prefix, process.execPath, JEST, ...args, ...options, ...reporters]
  const code = await run(program, rest, {
    ...process.env,
    ...recording?.env,
    PATH,
    IPFS_CLUSTER_TEST_SUITE: suite,
    IPFS_CLUSTER_TEST_SUMMARY: file
  })
  const summary: Summary = existsSync(file)
    ? JSON.parse(readFileSync(file, 'utf8'))
    : { passed: 0, failed: 0, skipped: 0, failedFiles: [], wallTimes: {} }
  recording?.save(summary.wallTimes)
  // Jest can also fail without a failed test, for example after a signal.
  return code === 0 ? summary : { ...summary, failed: Math.max(summary.failed, 1) }
}
