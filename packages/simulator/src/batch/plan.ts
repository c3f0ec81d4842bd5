import { dirname, resolve } from 'node:path'
import { messageOf, readUserText } from '@ipfs-cluster/runtime'
import { parse } from 'yaml'
import { MEASUREMENTS, SERIES } from '../result.ts'
import { BATCH, FILE, formatSetting, MAX_RUNS, SETTINGS } from '../scenario/file.ts'
import type { Expectations, PlotSpec, Settings } from '../scenario/file.ts'
import { defaultMemoryLimit } from '../scenario/memory.ts'
import type { Scenario } from '../scenario/scenario.ts'
import { merge } from '../scenario/service-config.ts'
import { parseWith, ScenarioError, validate } from '../scenario/validate.ts'

/** The maximum number of combinations of variants, swept values and chosen values. */
const MAX_COMBINATIONS = 1000

/** One seed with one combination of settings. */
export interface Run {
  scenario: Scenario
  expect: Expectations
  /** The `variant` and the swept values. The runs of a group share this object. */
  group: Settings
  /** The values that the seed has selected from `choose`. */
  chosen: Settings
}

/** A validated batch. */
export interface Plan {
  file: string | undefined
  overrides: Settings
  description: string
  plots: PlotSpec[]
  /** The runs, sorted by seed so that an interrupted batch covers all groups. */
  runs: Run[]
}

export interface PlanOptions {
  /**
   * Bytes that a run may need.
   *
   * @default three quarters of the memory of the machine
   */
  memory?: number | undefined
}

/**
 * Reads a YAML or JSON scenario file and expands it into runs.
 *
 * @param file - undefined for the default settings
 * @param overrides - keys of a file, such as `{ seeds: 50, duration: '2m' }`. They also replace chosen and swept
 * values.
 * @throws ScenarioError if the file is unreadable or any run is invalid
 */
export async function loadPlan(
  file: string | undefined,
  overrides: Settings = {},
  { memory = defaultMemoryLimit() }: PlanOptions = {}
): Promise<Plan> {
  const document = file === undefined ? {} : await readDocument(file)
  const batch = parseWith(FILE, { ...document, ...overrides })
  const { description, plots, seeds, choose, variants } = batch
  for (const [index, plot] of plots.entries()) checkPlot(`plots.${index}`, plot, batch.sweep)

  const sweep = Object.entries(batch.sweep).map(([key, values]): Dimension => {
    const overridden = aliasesOf(key).find((each) => each in overrides)
    return overridden === undefined ? [key, values] : [overridden, [overrides[overridden]]]
  })
  const dimensions = [...sweep, ...variantDimension(Object.keys(variants), batch.variant)].toReversed()
  const groupCount = countOf(dimensions)
  const choiceCount = countOf(Object.entries(choose))
  checkCount(groupCount > choiceCount ? 'sweep' : 'choose', groupCount * choiceCount, 'combinations', MAX_COMBINATIONS)
  checkCount('seeds', groupCount * seeds, 'runs', MAX_RUNS)
  const groups = Array.from({ length: groupCount }, (_, index) => combinationAt(dimensions, index))

  const runOf = (group: Settings, seed: number): Run => {
    const fixed = [variants[String(group.variant)] ?? {}, group]
    const overridden = [...fixed, overrides].flatMap((layer) => Object.keys(layer)).flatMap(aliasesOf)
    // An overridden key keeps its digit in the mixed-radix index, so that the other choices of a seed stay the same.
    const chosen = without(combinationAt(Object.entries(choose), seed), overridden)
    const layers = [document, chosen, ...fixed].map((layer) => normalize(layer, dirname(file ?? '.')))
    const { expect, ...scenario } = parseWith(SETTINGS, merge(...layers, normalize(overrides, '.')))
    validate(scenario, memory)
    return { scenario, expect, group, chosen }
  }
  const validated: Run[][] = []
  const runs = Array.from({ length: seeds }, (_, index) => batch.seed + index).flatMap((seed) => {
    const templates = (validated[seed % choiceCount] ??= groups.map((group) => runOf(group, seed)))
    return templates.map((run) => ({ ...run, scenario: { ...run.scenario, seed } }))
  })
  return { file, overrides, description, plots, runs }
}

/** Formats settings as in `raft latency=10ms`, where `raft` is the variant. */
export function labelOf(settings: Settings): string {
  return Object.entries(settings)
    .map(([key, value]) => `${key === 'variant' ? '' : `${key}=`}${formatSetting(value)}`)
    .join(' ')
}

type Dimension = [key: string, values: unknown[]]

function variantDimension(names: string[], selected: string | undefined): Dimension[] {
  if (selected === undefined) return names.length === 0 ? [] : [['variant', names]]
  if (names.includes(selected)) return [['variant', [selected]]]
  throw new ScenarioError(`variant: "${selected}" is not one of the variants (${names.join(', ') || 'none'})`)
}

function countOf(dimensions: readonly Dimension[]): number {
  return dimensions.reduce((count, [, values]) => count * values.length, 1)
}

/** Reads the index as a mixed-radix number, so that consecutive indexes cover all combinations evenly. */
function combinationAt(dimensions: readonly Dimension[], index: number): Settings {
  return Object.fromEntries(
    dimensions.map(([key, values], digit) => [
      key,
      values[Math.floor(index / countOf(dimensions.slice(0, digit))) % values.length]
    ])
  )
}

function aliasesOf(key: string): string[] {
  return key === 'hours' || key === 'duration' ? ['hours', 'duration'] : [key]
}

function without(settings: Settings, keys: readonly string[]): Settings {
  return Object.fromEntries(Object.entries(settings).filter(([key]) => !keys.includes(key)))
}

/** Keeps only the settings of a run, converts `hours`, and makes the paths of plugins absolute. */
function normalize(layer: Settings, directory: string): Settings {
  const { hours } = parseWith(SETTINGS, { hours: layer.hours })
  const settings = without(layer, [...Object.keys(BATCH.shape), 'hours'])
  if (hours !== undefined) {
    if ('duration' in settings) throw new ScenarioError('hours: set either hours or duration')
    settings.duration = `${Math.round(hours * 3_600_000)}ms`
  }
  return resolvePlugins(settings, directory)
}

/** Returns a copy of the settings in which the paths of plugins are absolute. */
export function resolvePlugins(layer: Settings, directory: string): Settings {
  const settings = structuredClone(layer)
  if (typeof settings.allocator === 'string') settings.allocator = resolve(directory, settings.allocator)
  for (const section of Object.values(settings.config ?? {}) as ({ plugin?: Settings } | null)[]) {
    if (typeof section?.plugin?.module === 'string') section.plugin.module = resolve(directory, section.plugin.module)
  }
  return settings
}

function checkCount(key: string, count: number, noun: string, limit: number): void {
  if (count > limit) throw new ScenarioError(`${key}: the batch has ${count} ${noun}, but the limit is ${limit}`)
}

function checkPlot(key: string, { x, y }: PlotSpec, sweep: Settings): void {
  if (x !== undefined && x !== 'time' && !Object.hasOwn(sweep, x))
    throw new ScenarioError(`${key}.x: expected "time" or a key of sweep`)
  const names = Object.keys(x === 'time' ? SERIES : MEASUREMENTS)
  if (!names.includes(y)) throw new ScenarioError(`${key}.y: expected one of ${names.join(', ')}`)
}

async function readDocument(file: string): Promise<Settings> {
  try {
    const document: unknown = parse(await readUserText(file)) ?? {}
    if (typeof document !== 'object' || Array.isArray(document)) throw new Error('expected keys and values')
    // This throws if a YAML alias refers to its own parent. Such a cycle could not be merged.
    JSON.stringify(document)
    return document as Settings
  } catch (error) {
    throw new ScenarioError(`cannot read ${file}: ${messageOf(error).trimEnd()}`)
  }
}
