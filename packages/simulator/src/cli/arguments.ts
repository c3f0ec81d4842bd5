import type { TextSink } from '@ipfs-cluster/cli-kit'
import { messageOf } from '@ipfs-cluster/runtime'
import { Command, InvalidArgumentError } from 'commander'
import { parse } from 'yaml'
import { z } from 'zod'
import { BATCH, flagOf, formatSetting, SETTINGS } from '../scenario/file.ts'
import type { Settings } from '../scenario/file.ts'
import { parseWith } from '../scenario/validate.ts'
import { duration, size } from '../scenario/values.ts'

/** The flags that do not affect the history of a run. */
export const OPTIONS = z.object({
  jobs: z.int().min(1).max(1024).optional().describe('Most runs at a time. Default: the number of CPU cores.'),
  out: z.string().min(1).default('simulation-results').describe('Directory for the report.'),
  timeline: z.boolean().optional().describe('Also save the timelines of runs that pass, and record stack traces.'),
  bail: z.boolean().optional().describe('Start no more runs after a failure.'),
  memory: size('256MiB').optional().describe('Memory for all jobs together. Default: 75% of the machine.'),
  stallTimeout: duration('1s', '24h').prefault('2m').describe('Real time without progress after which a run fails.')
})

const SECTIONS = {
  'Settings, which override those of the file:': SETTINGS,
  'Options:': BATCH.pick({ seeds: true, variant: true }).extend(OPTIONS.shape)
}

const EPILOG = `
Separate the values of a list with commas, or use YAML.

Examples:
  npm run simulate -- --peers 10 --pins 500 --hours 1 --churn 0.5
  npm run simulate -- packages/simulator/scenarios/fuzz.yaml --seeds 20

Exit status: 0 passed, 1 a run failed, 2 input or output error, 130 interrupted
Guide: docs/dev/simulator.md`

export interface Arguments {
  file: string | undefined
  overrides: Settings
  options: z.output<typeof OPTIONS>
}

/** A key of a schema, for the help and the reference. */
export interface Field {
  key: string
  /** The type in JSON Schema. */
  type: string
  /** The description, including the allowed values and the default. */
  description: string
}

export function fieldsOf(schema: z.ZodObject): Field[] {
  const properties = z.toJSONSchema(schema, { io: 'input' }).properties as Record<string, z.core.JSONSchema.JSONSchema>
  return Object.entries(properties).map(([key, { type, description = '', enum: values, default: preset }]) => {
    const text = [preset ?? []].flat().map(formatSetting).join(', ')
    const choices = values === undefined ? '' : ` One of: ${values.join(', ')}.`
    const fallback = text === '' || text === '{}' ? '' : ` Default: ${text}.`
    return { key, type: String(type), description: description + choices + fallback }
  })
}

/** @throws CommanderError after it has printed the help or a usage error; ScenarioError for an invalid option */
export function parseArguments(args: readonly string[], io: Record<'stdout' | 'stderr', TextSink>): Arguments {
  const command = new Command('npm run simulate --')
    .usage('[file] [flags]')
    .description('Runs cluster peers on virtual time, injects faults and checks invariants.')
    .argument('[file]', 'A scenario file in YAML or JSON.')
    .helpOption('-h, --help', 'Print this help.')
    .addHelpText('after', EPILOG)
    .showHelpAfterError('To list the flags, run: npm run simulate -- --help')
    .configureOutput({ writeOut: (text) => io.stdout.write(text), writeErr: (text) => io.stderr.write(text) })
    .exitOverride()
  for (const [heading, schema] of Object.entries(SECTIONS)) {
    command.optionsGroup(heading)
    for (const { key, type, description } of fieldsOf(schema)) {
      if (type === 'boolean') command.option(flagOf(key), description)
      else command.option(`${flagOf(key)} <${type}>`, description, (text) => parseValue(text, type))
    }
  }
  const values = command.parse(args, { from: 'user' }).opts<Settings>()
  return {
    file: command.args[0],
    overrides: Object.fromEntries(Object.entries(values).filter(([key]) => !(key in OPTIONS.shape))),
    options: parseWith(OPTIONS, values)
  }
}

function parseValue(text: string, type: string): unknown {
  if (type === 'string') return text
  try {
    return parse(type === 'array' && !text.startsWith('[') ? `[${text}]` : text)
  } catch (error) {
    throw new InvalidArgumentError(messageOf(error))
  }
}
