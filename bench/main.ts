/**
 * Measures the built programs as a user runs them:
 * `npm run bench -- [--small | --large] [--published] [--runs N] [--against DIR [--against-env NAME=VALUE] |
 * --against-commit COMMIT] [--pins N] [--sizes N,N] [--rows REGEX] [--real-content] [--keep DIR] [--profile DIR]
 * [--json FILE] [NAME ...]`.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { OUR_BINS } from '../e2e/harness/peer.ts'
import { GO_DEFAULTS } from '../e2e/harness/safeguards.ts'
import { buildCommit } from '../scripts/lib/earlier-build.ts'
import { lockedPackage } from '../scripts/lib/lockfile.ts'
import { runWithBuild } from './lib/other-process.ts'
import { report } from './lib/report.ts'
import { rowsOf } from './lib/rows.ts'
import type { Row, Run } from './lib/rows.ts'
import type { Figure, Scenario } from './lib/scenario.ts'
import { KUBO_BIN } from './lib/stack.ts'
import { PUBLISHED, SCENARIOS, WIDTH } from './scenarios.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    small: { type: 'boolean', default: false },
    large: { type: 'boolean', default: false },
    published: { type: 'boolean', default: false },
    'no-restic': { type: 'boolean', default: false },
    runs: { type: 'string', default: '1' },
    against: { type: 'string' },
    'against-env': { type: 'string', multiple: true, default: [] },
    'against-commit': { type: 'string' },
    pins: { type: 'string' },
    sizes: { type: 'string' },
    rows: { type: 'string' },
    'real-content': { type: 'boolean', default: false },
    keep: { type: 'string' },
    profile: { type: 'string' },
    json: { type: 'string' }
  }
})
const scale = values.small ? 'small' : values.large ? 'large' : 'full'
const names = [...SCENARIOS.map(({ name }) => name), 'width']
if (positionals.some((name) => !names.includes(name))) fail(`unknown scenario. Use one of: ${names.join(', ')}`)
const byDefault = values.published ? PUBLISHED : SCENARIOS
const isNamed = (scenario: Scenario): boolean =>
  positionals.includes(scenario.name) || (positionals.includes('width') && WIDTH.includes(scenario))
const chosen = positionals.length === 0 ? byDefault : SCENARIOS.filter(isNamed)

const runCount = positiveInteger('--runs', values.runs)
const pinCount = values.pins === undefined ? undefined : positiveInteger('--pins', values.pins)
const sizes = (values.sizes ?? (values.small ? '0.1' : '1,10')).split(',').map(Number)
if (!sizes.every((size) => size >= 0.1)) fail(`--sizes must be numbers of at least 0.1, not ${values.sizes}`)
const width = { sizes, rows: new RegExp(values.rows ?? ''), isRealContent: values['real-content'] }

const theirEnv = Object.fromEntries(values['against-env'].map((words) => words.split(/=(.*)/s, 2)))
const againstCommit = values['against-commit']
const earlierBins = againstCommit === undefined ? undefined : await buildEarlier(againstCommit)
const rows: Row[] = []
for (const scenario of chosen) {
  const runs: Run[] = []
  while (runs.length < runCount)
    runs.push(await (earlierBins === undefined ? runOnce(scenario) : runBothBuilds(scenario, earlierBins)))
  rows.push(...rowsOf(scenario.name, runs))
}

process.stdout.write(report(rows, { isCompared: values.against !== undefined, againstCommit }))
if (values.json !== undefined) {
  const machine = {
    cpu: cpus()[0]?.model ?? 'unknown',
    cores: cpus().length,
    node: process.version,
    bun: lockedPackage('node_modules/bun').version,
    kubo: KUBO_BIN && execFileSync(KUBO_BIN, ['version', '--number'], { encoding: 'utf8' }).trim(),
    commit: commit()
  }
  const against = values.against === undefined ? { againstCommit } : { theirEnv }
  writeFileSync(
    values.json,
    `${JSON.stringify({ date: new Date().toISOString(), scale, runs: runCount, machine, ...against, rows }, null, 2)}\n`
  )
}

function positiveInteger(option: string, text: string): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text)
  fail(`${option} must be a positive integer, not ${text}`)
}

function fail(message: string): never {
  process.stderr.write(`${message}\n`)
  process.exit(1)
}

/** @returns the directory of the programs of a commit */
async function buildEarlier(name: string): Promise<string> {
  if (values.against !== undefined || values['against-env'].length > 0)
    fail('--against-commit cannot be combined with --against or --against-env')
  if (values.json !== undefined && dirname(resolve(values.json)) === join(import.meta.dirname, 'results'))
    fail('bench/results has the comparison with the Go release. Pass a file in another directory to --json')
  return buildCommit(name).catch((err: Error) => fail(err.message))
}

/** A build that fails leaves its column empty, so that a long comparison keeps its other scenarios. */
async function runBothBuilds({ name }: Scenario, earlier: string): Promise<Run> {
  const option = (key: 'pins' | 'sizes' | 'rows' | 'keep' | 'profile'): string[] =>
    values[key] === undefined ? [] : [`--${key}`, values[key]]
  const flags = (['small', 'large', 'published', 'no-restic', 'real-content'] as const)
    .filter((key) => values[key])
    .map((key) => `--${key}`)
  const run = async (label: string, bins: string, args: string[]): Promise<Figure[]> => {
    process.stderr.write(`${label}: `)
    const start = performance.now()
    const figures = await runWithBuild(bins, [
      ...flags,
      ...(['pins', 'sizes', 'rows'] as const).flatMap(option),
      ...args,
      name
    ])
    const seconds = ((performance.now() - start) / 1000).toFixed(0)
    process.stderr.write(`${label}: ${name} ${figures === undefined ? 'FAILED after' : 'took'} ${seconds} s\n`)
    if (figures === undefined) process.exitCode = 1
    return figures ?? []
  }
  return {
    // It gets no kept datastores, which it may be too old to open.
    theirs: await run(String(againstCommit), earlier, ['--no-restic']),
    ours: await run('ours', OUR_BINS, [...option('keep'), ...option('profile')])
  }
}

async function runOnce(scenario: Scenario): Promise<Run> {
  process.stderr.write(`${scenario.name} ...\n`)
  const { against, profile, keep } = values
  const common = { pins: pinCount, width, isPublishedOnly: values.published, usesRestic: !values['no-restic'] }
  const theirs =
    against === undefined
      ? []
      : await scenario.run({
          ...common,
          bins: against,
          scale: scale === 'large' ? 'full' : scale,
          hasBatches: false,
          env: theirEnv
        })
  // Both sides do the same work, without the shortened timers of the tests.
  const env = {
    ...(!scenario.hasDefaultSafeguards && GO_DEFAULTS),
    ...(profile !== undefined && profiled(join(profile, scenario.name)))
  }
  return {
    ours: await scenario.run({ ...common, bins: OUR_BINS, scale, hasBatches: true, keep, env }),
    theirs
  }
}

/** Has the programs that run on Node write a CPU profile and a heap profile each when they end. */
function profiled(directory: string): Record<string, string> {
  const path = resolve(directory)
  mkdirSync(path, { recursive: true })
  return { NODE_OPTIONS: `--cpu-prof --cpu-prof-dir=${path} --heap-prof --heap-prof-dir=${path}` }
}

function commit(): string {
  try {
    return execFileSync('git', ['rev-parse', '--short', 'HEAD'], { encoding: 'utf8' }).trim()
  } catch {
    return 'unknown'
  }
}
