import { ExitError, parseGo, UsageError } from '@ipfs-cluster/cli-kit'
import type { CommandContext } from '@ipfs-cluster/cli-kit'
import { globals } from './globals.ts'
import type { Globals } from './globals.ts'
import { parseSettings } from './connection/session.ts'
import { defaultsFile, openDefaults, readDefaults, withUserFile } from './user-defaults.ts'
import type { Defaults } from './user-defaults.ts'

/** Options with credentials. */
export const SECRETS: readonly string[] = ['basic-auth', 'secret', 'token']

/**
 * The user's defaults by the first name of the option.
 *
 * @throws ExitError if there is no place for the file, or it cannot be read
 */
export async function savedDefaults(context: CommandContext<Globals>): Promise<Record<string, string>> {
  return withUserFile(defaultsFile(context), readDefaults)
}

/**
 * Changes the user's defaults.
 *
 * @throws ExitError if there is no place for the file, or it cannot be read or written
 */
export async function changeDefaults(
  context: CommandContext<Globals>,
  change: (config: Defaults) => void
): Promise<void> {
  await withUserFile(defaultsFile(context), async (path) => change(await openDefaults(path)))
}

/**
 * The first name of a global option, given any of its names.
 *
 * @throws ExitError if there is no such option
 */
export function optionName(word: string): keyof Globals {
  const found = Object.entries(globals).find(([key, { char, aliases = [] }]) => [key, char, ...aliases].includes(word))
  if (found !== undefined) return found[0] as keyof Globals
  const message = `error : unknown option ${JSON.stringify(word)}. Valid options: ${Object.keys(globals).join(', ')}`
  throw new ExitError(message, 1, { hints: ['To change a setting of a peer, edit its service.json.'] })
}

/**
 * Saves the default of a global option.
 *
 * @throws ExitError if the value is invalid, or the file cannot be written
 */
export async function saveDefault(context: CommandContext<Globals>, name: keyof Globals, value: string): Promise<void> {
  await checkValue(name, value)
  await changeDefaults(context, (config) => config.set(name, value))
}

/**
 * Checks a value of a global option.
 *
 * @throws ExitError if no command would run with it
 */
async function checkValue(name: string, value: string): Promise<void> {
  try {
    const { flags } = await parseGo(
      [`--${name}=${value}`],
      { flags: globals, args: {} },
      { env: {}, interspersed: false }
    )
    parseSettings(flags)
  } catch (error) {
    if (error instanceof UsageError) throw new ExitError(`error : ${error.message}`, 1, { cause: error })
    throw error
  }
}
