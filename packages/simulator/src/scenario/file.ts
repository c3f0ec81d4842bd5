/** The format of scenario files, which describe a batch of runs. */
import { z } from 'zod'
import { MEASUREMENTS, SERIES } from '../result.ts'
import { SCENARIO } from './scenario.ts'

/** The maximum number of runs in a batch. */
export const MAX_RUNS = 100_000

/** Values by key, as written in a file. */
export type Settings = Record<string, unknown>

const keyOf = <Key extends string>(table: Record<Key, unknown>): z.ZodEnum<{ [K in Key]: K }> =>
  z.enum(Object.keys(table) as Key[])

const bounds = z
  .strictObject({ min: z.number().default(-Infinity), max: z.number().default(Infinity) })
  .refine(({ min, max }) => min <= max, 'min exceeds max')

/** The settings that can differ between the runs of a batch. */
export const SETTINGS = SCENARIO.extend({
  hours: z.number().min(0).max(8760).optional().describe('The duration in hours, as an alternative to "duration".'),
  expect: z
    .partialRecord(keyOf(MEASUREMENTS), bounds)
    .default({})
    .describe('Bounds on measurements, such as {lostPins: {max: 0}}.')
})

const variable = SETTINGS.keyof().exclude(['seed'])
const lists = z.partialRecord(variable, z.array(z.unknown()).min(1)).default({})

const PLOT = z.strictObject({
  title: z.string().optional().describe('Heading of the plot.'),
  y: keyOf({ ...MEASUREMENTS, ...SERIES }).describe('A measurement, or a time series if x is "time".'),
  x: z.string().optional().describe('A key of "sweep", or "time". Without it, the plot has a bar for each group.'),
  scale: z.enum(['linear', 'log']).default('linear').describe('Scale of the y axis, if x is a key of "sweep".')
})

/** The keys that apply to a whole batch. */
export const BATCH = z.object({
  description: z.string().default('').describe('Text for the report.'),
  seed: SCENARIO.shape.seed,
  seeds: z.int().min(1).max(MAX_RUNS).default(1).describe('Number of consecutive seeds, starting at "seed".'),
  choose: lists.describe('Lists of values by setting. Each seed selects one value from each list.'),
  sweep: lists.describe('Lists of values by setting. Each seed runs with every combination.'),
  variants: z
    .record(z.string(), z.partialRecord(variable, z.unknown()))
    .default({})
    .describe('Named sets of settings. Each seed runs with every variant.'),
  variant: z.string().optional().describe('Name of the only variant to run.'),
  plots: z.array(PLOT).max(50).default([]).describe('Plots for the report, which are also saved as SVG files.')
})

/** All keys of a file. */
export const FILE = SETTINGS.extend(BATCH.shape)

export type PlotSpec = z.output<typeof PLOT>
export type Expectations = z.output<typeof SETTINGS>['expect']

/** Formats the value of a setting so that its flag accepts it. */
export function formatSetting(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value)
}

/** Returns the flag for a key, such as `--pin-size` for `pinSize`. */
export function flagOf(key: string): string {
  return `--${key.replaceAll(/[A-Z]/g, '-$&').toLowerCase()}`
}
