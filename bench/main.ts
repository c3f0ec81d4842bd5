/**
 * Measures the built programs as a user runs them:
 * `npm run bench -- [--small | --large] [--runs N] [--against DIR [--against-env NAME=VALUE]] [--pins N] [--keep DIR]
 * [--profile DIR] [--json FILE] [NAME ...]`.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { OUR_BINS } from '../e2e/harness/peer.ts'
import { GO_DEFAULTS } from '../e2e/harness/safeguards.ts'
import { rowsOf } from './lib/rows.ts'
import type { Row, Run } from './lib/rows.ts'
import type { Scenario } from './lib/scenario.ts'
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

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    small: { type: 'boolean', default: false },
    large: { type: 'boolean', default: false },
    runs: { type: 'string', default: '1' },
    against: { type: 'string' },
    'against-env': { type: 'string', multiple: true, default: [] },
    pins: { type: 'string' },
    keep: { type: 'string' },
    profile: { type: 'string' },
    json: { type: 'string' }
  }
})
const scale = values.small ? 'small' : values.large ? 'large' : 'full'
const chosen = SCENARIOS.filter(({ name }) => positionals.length === 0 || positionals.includes(name))
if (chosen.length === 0) {
  process.stderr.write(`unknown scenario. Use one of: ${SCENARIOS.map(({ name }) => name).join(', ')}\n`)
  process.exit(1)
}

const runCount = positiveInteger('--runs', values.runs)
const pinCount = values.pins === undefined ? undefined : positiveInteger('--pins', values.pins)

const theirEnv = Object.fromEntries(values['against-env'].map((words) => words.split(/=(.*)/s, 2)))
const rows: Row[] = []
for (const scenario of chosen) {
  const runs: Run[] = []
  while (runs.length < runCount) {
    process.stderr.write(`${scenario.name} ...\n`)
    runs.push(await runOnce(scenario))
  }
  rows.push(...rowsOf(scenario.name, runs))
}

print()
if (values.json !== undefined) {
  const machine = { cpu: cpus()[0]?.model ?? 'unknown', cores: cpus().length, node: process.version, commit: commit() }
  const against = values.against === undefined ? {} : { theirEnv }
  writeFileSync(
    values.json,
    `${JSON.stringify({ date: new Date().toISOString(), scale, machine, ...against, rows }, null, 2)}\n`
  )
}

function positiveInteger(option: string, text: string): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text)
  process.stderr.write(`${option} must be a positive integer, not ${text}\n`)
  process.exit(1)
}

async function runOnce(scenario: Scenario): Promise<Run> {
  const { against, profile, keep } = values
  const theirs =
    against === undefined
      ? []
      : await scenario.run({
          bins: against,
          scale: scale === 'large' ? 'full' : scale,
          hasBatches: false,
          pins: pinCount,
          env: theirEnv
        })
  // Both sides do the same work, without the shortened timers of the tests.
  const env = { ...GO_DEFAULTS, ...(profile !== undefined && profiled(join(profile, scenario.name))) }
  return {
    ours: await scenario.run({ bins: OUR_BINS, scale, hasBatches: true, pins: pinCount, keep, env }),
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
