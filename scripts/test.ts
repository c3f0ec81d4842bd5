/**
 * The test commands: `node scripts/test.ts unit|default|system|go|long [ARGUMENT ...]`. CONTRIBUTING.md describes them.
 * Arguments are passed to Jest. The last line of the output is `N passed, N failed, N skipped`.
 */
import { spawnSync } from 'node:child_process'
import { chmodSync, existsSync, mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { root, run, runSideBySide, SOURCE_CONDITION, toolPath } from './lib/project.ts'
import { createMinimalPath } from './lib/testing/minimal-path.ts'
import { describeMissing, findMissing, toolsPath } from './lib/testing/prerequisites.ts'
import type { Suite } from './lib/testing/suites.ts'
import { commandOf, needsOf, suiteOf, SUITES } from './lib/testing/suites.ts'

interface Counts {
  passed: number
  failed: number
  skipped: number
}

const JEST = [
  '--experimental-vm-modules',
  '--disable-warning=ExperimentalWarning',
  // Child processes that inherit the options of Node must find the sources too: unit tests run without a build.
  `--conditions=${SOURCE_CONDITION}`,
  toolPath('jest/bin/jest.js')
]
const STATIC_CHECKS = ['typecheck', 'lint', 'docs --check']

/** Command prefix for a network namespace that has only a loopback interface. */
const ISOLATED = ['unshare', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh']

const [name, ...args] = process.argv.slice(2)
const counts = name === 'unit' ? await runUnitTests() : await runSuite(SUITES.find((each) => each === name))
process.stdout.write(`\n${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped\n`)
process.exitCode = counts.failed === 0 && counts.passed > 0 ? 0 : 1

/** Unit tests import the sources and have no prerequisites, so Jest starts at once. */
async function runUnitTests(): Promise<Counts> {
  return await runJest('default', ['--selectProjects', 'unit'])
}

async function runSuite(suite: Suite | undefined): Promise<Counts> {
  if (suite === undefined) fail(`usage: node scripts/test.ts unit|${SUITES.join('|')} [ARGUMENT ...]`)
  const needs = needsOf(selectFiles(suite))
  const missing = findMissing(needs)
  if (missing.length > 0) {
    const canInstall = missing.some(({ advice }) => advice === undefined)
    const hint = canInstall ? `\nTo install them in one step, run as root: npm run install-tools -- ${suite}` : ''
    fail(describeMissing(missing) + hint)
  }

  // Side by side, since the slowest steps of both use only one core.
  const [checks] = await Promise.all([suite === 'default' && args.length === 0 ? runStaticChecks() : [], build()])
  process.stdout.write('\n== tests\n')
  // Some tests run Kubo or a Go peer beside hosts in the process of Jest. Long tests download packages.
  const isIsolated = needs.includes('namespaces') && suite !== 'long'
  const counts = await runJest(suite, [], isIsolated ? ISOLATED : [])
  for (const [index, code] of checks.entries()) {
    counts[code === 0 ? 'passed' : 'failed']++
    // Its output has scrolled away by now.
    if (code !== 0) process.stderr.write(`\nThe static check '${STATIC_CHECKS[index]}' failed: see its output above.\n`)
  }
  return counts
}

/** Test files of a suite that the arguments select. Exits if there are none. */
function selectFiles(suite: Suite): string[] {
  // Jest would write the list to the file for the results.
  const selection = args.filter((word, i) => !word.startsWith('--outputFile') && args[i - 1] !== '--outputFile')
  const { stdout, stderr } = spawnSync(process.execPath, [...JEST, '--listTests', '--json', ...selection], {
    cwd: root,
    encoding: 'utf8'
  })
  const list = /^\[.*\]$/m.exec(stdout)?.[0]
  // After --help or an invalid option, Jest has printed a message instead.
  if (list === undefined) fail((stdout + stderr).trim())
  const files = JSON.parse(list) as string[]
  const selected = files.filter((file) => suiteOf(file) === suite)
  if (selected.length > 0) return selected
  const others = files.sort().map((file) => `\n  ${commandOf(suiteOf(file))} -- ${relative(root, file)}`)
  const hint = others.length > 0 ? ` These files of other suites do:${others.join('')}` : ''
  fail(`No test file of '${commandOf(suite)}' matches '${args.join(' ')}'.${hint}`)
}

async function build(): Promise<void> {
  // Loaded on demand, so that unit tests start sooner.
  const { buildPrograms } = await import('./lib/build.ts')
  await buildPrograms((text) => process.stderr.write(`${text}\n`))
  process.env['IPFS_CLUSTER_TEST_BUILT'] = '1'
}

/** Returns the exit code of each check. */
async function runStaticChecks(): Promise<number[]> {
  process.stdout.write('Checking types, lint and generated pages\n')
  return await runSideBySide(
    STATIC_CHECKS.map((title) => {
      const [task = '', ...words] = title.split(' ')
      return { title, args: [`--conditions=${SOURCE_CONDITION}`, join(root, 'scripts', `${task}.ts`), ...words] }
    })
  )
}

/** @param prefix - command prefix of Jest */
async function runJest(suite: Suite, options: readonly string[], prefix: readonly string[] = []): Promise<Counts> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'ipfs-cluster-test-'))
  // Some tests run programs as another user, who needs the same PATH.
  chmodSync(directory.path, 0o755)
  const file = join(directory.path, 'counts.json')
  const PATH = suite === 'default' ? createMinimalPath(join(directory.path, 'bin')) : toolsPath()
  const [command = '', ...rest] = [...prefix, process.execPath, ...JEST, ...args, ...options]
  const code = await run(command, rest, {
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

function fail(message: string): never {
  process.stderr.write(`${message}\n`)
  process.exit(1)
}
