import { dirname } from 'node:path'
import { shellWord } from '@ipfs-cluster/api'
import type { Outcome } from '../batch/batch.ts'
import { resolvePlugins } from '../batch/plan.ts'
import type { Plan, Run } from '../batch/plan.ts'
import type { TimelineEntry, Violation } from '../result.ts'
import { flagOf, formatSetting } from '../scenario/file.ts'

/** The maximum numbers of steps and of other entries in the excerpt of a timeline. */
const EXCERPT = { steps: 40, others: 30 }

/** Returns the shell command that repeats one run. */
export function commandOf({ file, overrides }: Pick<Plan, 'file' | 'overrides'>, { group, scenario }: Run): string {
  const { seed: _seed, seeds: _seeds, ...others } = overrides
  // As a flag, a swept path would be relative to the working directory.
  const swept = resolvePlugins(group, dirname(file ?? '.'))
  const settings = Object.entries({ ...swept, ...others, seed: scenario.seed, seeds: 1 })
  const flags = settings.flatMap(([key, value]) => [flagOf(key), formatSetting(value)])
  return ['npm run simulate --', ...[file ?? [], flags].flat().map(shellWord)].join(' ')
}

/** Returns the violation of a run, an excerpt of its timeline and the command that repeats it. Empty if it passed. */
export function describeFailure(plan: Pick<Plan, 'file' | 'overrides'>, { run, violation, timeline }: Outcome): string {
  if (violation === undefined) return ''
  const excerpt = excerptOf(timeline, violation)
  return [
    `Seed ${run.scenario.seed} violated "${violation.invariant}" at ${violation.time.toFixed(3)} s:\n  ${violation.message}\n`,
    ...(excerpt.length > 0
      ? [`Timeline (${excerpt.length} of ${timeline.length} entries):\n${formatTimeline(excerpt)}`]
      : []),
    `To repeat this run:\n  ${commandOf(plan, run)}\n`
  ].join('\n')
}

/** Returns one line for each entry. */
export function formatTimeline(entries: readonly TimelineEntry[]): string {
  return entries
    .map(
      ({ time, source, kind, text }) => `${time.toFixed(3).padStart(9)} ${source.padEnd(9)} ${kind.padEnd(8)} ${text}\n`
    )
    .join('')
}

/** Selects the latest steps, and the latest entries about the pins that a violation names, or else about its peers. */
function excerptOf(timeline: readonly TimelineEntry[], { message }: Violation): TimelineEntry[] {
  const pinsIn = (text: string): string[] => text.match(/\bpin\d+|…\w{6}/g) ?? []
  const peersIn = (text: string): string[] => text.match(/\bpeer\d+/g) ?? []
  const namesIn = pinsIn(message).length > 0 ? pinsIn : peersIn
  const subjects = new Set(namesIn(message))
  const isRelevant = ({ source, text }: TimelineEntry): boolean =>
    subjects.size === 0 || namesIn(`${source} ${text}`).some((name) => subjects.has(name))
  // Any fault can be the cause, but requests for other pins would crowd out the faults.
  const steps = timeline.filter((each) => each.kind === 'step' && (pinsIn(each.text).length === 0 || isRelevant(each)))
  const others = timeline.filter((each) => each.kind !== 'step' && isRelevant(each))
  // A peer that retries would otherwise fill the excerpt with one message.
  const distinct = Map.groupBy(others, (each) => (each.kind === 'log' ? each.source + each.text : each))
  const firsts = [...distinct.values()].map(([first]) => first)
  const selected = new Set([...steps.slice(-EXCERPT.steps), ...firsts.slice(-EXCERPT.others)])
  return timeline.filter((each) => selected.has(each))
}
