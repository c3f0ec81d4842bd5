/**
 * Measures the built programs as a user runs them:
 * `npm run bench -- [--small | --large] [--published] [--runs N] [--against DIR [--against-env NAME=VALUE] |
 * --against-commit COMMIT] [--pins N] [--keep DIR] [--profile DIR] [--json FILE] [NAME ...]`.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { OUR_BINS } from '../e2e/harness/peer.ts'
import { GO_DEFAULTS } from '../e2e/harness/safeguards.ts'
import { buildCommit } from '../scripts/lib/earlier-build.ts'
import { runWithBuild } from './lib/other-process.ts'
import { isWorse, rowsOf } from './lib/rows.ts'
import type { Row, Run } from './lib/rows.ts'
import type { Figure, Scenario } from './lib/scenario.ts'
import { median } from './lib/statistics.ts'
import { adds } from './scenarios/adds.ts'
import { backup } from './scenarios/backup.ts'
import { cluster } from './scenarios/cluster.ts'
import { webConsole } from './scenarios/console.ts'
import { codedAdds } from './scenarios/coded-adds.ts'
import { codedReads, codedRestore } from './scenarios/coded-reads.ts'
import { commands } from './scenarios/commands.ts'
import { aliasReplacement, growth } from './scenarios/growth.ts'
import { crowd } from './scenarios/crowd.ts'
import { ctlStart } from './scenarios/ctl-start.ts'
import { distance } from './scenarios/distance.ts'
import { drain } from './scenarios/drain.ts'
import { gateway } from './scenarios/gateway.ts'
import { history, historyLoad, historyPins } from './scenarios/history.ts'
import { idle } from './scenarios/idle.ts'
import { follower } from './scenarios/follower.ts'
import { joining } from './scenarios/join.ts'
import { neighbours } from './scenarios/neighbours.ts'
import { nightly, oneFile } from './scenarios/nightly.ts'
import { pinRates } from './scenarios/pin-rates.ts'
import { tenants } from './scenarios/tenants.ts'
import { pins } from './scenarios/pins.ts'
import { raft } from './scenarios/raft.ts'
import { recovery } from './scenarios/recovery.ts'
import { repairs } from './scenarios/repairs.ts'
import { largePinset } from './scenarios/scale.ts'
import { soak } from './scenarios/soak.ts'
import { state } from './scenarios/state.ts'
import { status } from './scenarios/status.ts'
import { content } from './scenarios/content.ts'
import { snapshot } from './scenarios/snapshot.ts'
import { replacement } from './scenarios/replacement.ts'
import { wan } from './scenarios/wan.ts'

const SCENARIOS: readonly Scenario[] = [
  commands,
  ctlStart,
  idle,
  neighbours,
  pins,
  pinRates,
  cluster,
  joining,
  follower,
  crowd,
  history,
  historyPins,
  historyLoad,
  raft,
  status,
  state,
  backup,
  largePinset,
  recovery,
  adds,
  gateway,
  content,
  wan,
  snapshot,
  distance,
  nightly,
  oneFile,
  replacement,
  drain,
  codedAdds,
  codedReads,
  codedRestore,
  repairs,
  growth,
  aliasReplacement,
  soak,
  tenants,
  webConsole
]

/** The scenarios behind docs/performance.md. */
const PUBLISHED: readonly Scenario[] = [
  commands,
  ctlStart,
  pinRates,
  cluster,
  follower,
  status,
  state,
  recovery,
  adds,
  content,
  wan,
  snapshot,
  distance,
  oneFile,
  tenants
]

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
    keep: { type: 'string' },
    profile: { type: 'string' },
    json: { type: 'string' }
  }
})
const scale = values.small ? 'small' : values.large ? 'large' : 'full'
const names = SCENARIOS.map(({ name }) => name)
if (positionals.some((name) => !names.includes(name))) fail(`unknown scenario. Use one of: ${names.join(', ')}`)
const byDefault = values.published ? PUBLISHED : SCENARIOS
const chosen = positionals.length === 0 ? byDefault : SCENARIOS.filter(({ name }) => positionals.includes(name))

const runCount = positiveInteger('--runs', values.runs)
const pinCount = values.pins === undefined ? undefined : positiveInteger('--pins', values.pins)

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

print()
if (values.json !== undefined) {
  const machine = { cpu: cpus()[0]?.model ?? 'unknown', cores: cpus().length, node: process.version, commit: commit() }
  const against = values.against === undefined ? { againstCommit } : { theirEnv }
  writeFileSync(
    values.json,
    `${JSON.stringify({ date: new Date().toISOString(), scale, machine, ...against, rows }, null, 2)}\n`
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
  const option = (key: 'pins' | 'keep' | 'profile'): string[] =>
    values[key] === undefined ? [] : [`--${key}`, values[key]]
  const flags = (['small', 'large', 'published', 'no-restic'] as const)
    .filter((key) => values[key])
    .map((key) => `--${key}`)
  const run = async (label: string, bins: string, args: string[]): Promise<Figure[]> => {
    process.stderr.write(`${label}: `)
    const start = performance.now()
    const figures = await runWithBuild(bins, [...flags, ...option('pins'), ...args, name])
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
  const common = { pins: pinCount, isPublishedOnly: values.published, usesRestic: !values['no-restic'] }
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
  const env = { ...GO_DEFAULTS, ...(profile !== undefined && profiled(join(profile, scenario.name))) }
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

function print(): void {
  if (againstCommit !== undefined) return printCommits(againstCommit)
  const lines = rows.map(({ ours, theirs, ratios }) => {
    const other = theirs === undefined ? ' | |' : ` | ${format(theirs.value)} | ${formatRatios(ratios)}`
    return `| ${ours.name} | ${format(ours.value)}${values.against === undefined ? '' : other} | ${ours.unit} |`
  })
  const head =
    values.against === undefined
      ? ['| figure | value | unit |', '|---|---|---|']
      : ['| figure | ours | theirs | ours/theirs | unit |', '|---|---|---|---|---|']
  process.stdout.write(`${[...head, ...lines].join('\n')}\n`)
}

function printCommits(name: string): void {
  const lines = rows.map((row) => {
    const { scenario, ours, theirs, ratios } = row
    const other = theirs === undefined ? ['', ''] : [format(theirs.value), formatRatios(ratios)]
    return [scenario, ours.name, format(ours.value), ...other, ours.unit, isWorse(row) ? 'WORSE' : '']
  })
  const head = ['scenario', 'figure', 'ours', name, `ours/${name}`, 'unit', 'over 20% worse']
  for (const cells of [head, head.map(() => '---'), ...lines]) process.stdout.write(`| ${cells.join(' | ')} |\n`)
}

/** The median, and of several runs the range. */
function formatRatios(ratios: readonly number[]): string {
  const [middle, least, most] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((each) =>
    each.toFixed(2)
  )
  return ratios.length === 1 ? `${middle}` : `${middle} (${least} to ${most})`
}

function format(value: number): string {
  return value >= 100 ? value.toFixed(0) : value.toPrecision(3)
}

function commit(): string {
  try {
    return execFileSync('git', ['rev-parse', '--short', 'HEAD'], { encoding: 'utf8' }).trim()
  } catch {
    return 'unknown'
  }
}
