import { ExitError, parseGo, UsageError } from '@ipfs-cluster/cli-kit'
import type { CommandContext } from '@ipfs-cluster/cli-kit'
import { globals } from './globals.ts'
import type { Globals } from './globals.ts'
import { readSettings } from './connection/session.ts'
import { explainSystemError } from './system-error.ts'
import { defaultsFile, openDefaults, readDefaults } from './user-defaults.ts'
import type { Defaults } from './user-defaults.ts'

/** Options with credentials. */
export const SECRETS: readonly string[] = ['basic-auth', 'secret']

/**
 * The user's defaults by the first name of the option.
 *
 * @throws ExitError if there is no place for the file, or it cannot be read
 */
export async function savedDefaults(context: CommandContext<Globals>): Promise<Record<string, string>> {
  return withFile(context, readDefaults)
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
  await withFile(context, async (path) => change(await openDefaults(path)))
}

/** Explains errors of the system. */
async function withFile<T>(context: CommandContext<Globals>, use: (path: string) => T | Promise<T>): Promise<T> {
  const path = defaultsFile(context)
  if (path === undefined)
    throw new ExitError('error : there is no directory for the defaults: set HOME or XDG_CONFIG_HOME')
  try {
    return await use(path)
  } catch (error) {
    if (error instanceof ExitError || (error as NodeJS.ErrnoException).code === undefined) throw error
    throw ExitError.during('', explainSystemError(error, 'open', path))
  }
}

/**
 * The first name of a global option, given any of its names.
 *
 * @throws ExitError if there is no such option
 */
export function optionName(word: string): keyof Globals {
  for (const [key, { char, aliases }] of Object.entries(globals)) {
    if (key === word || char === word || aliases?.includes(word) === true) return key as keyof Globals
  }
  throw new ExitError(
    `error : there is no option ${JSON.stringify(word)}: there are ${Object.keys(globals).join(', ')}`
  )
}

/**
 * Checks a value of a global option.
 *
 * @throws ExitError if no command would run with it
 */
export async function checkValue(context: CommandContext<Globals>, name: string, value: string): Promise<void> {
  try {
    const { flags } = await parseGo(
      [`--${name}=${value}`],
      { flags: globals, args: {} },
      { env: {}, interspersed: false }
    )
    readSettings({ ...context, globals: flags })
  } catch (error) {
    if (error instanceof UsageError) throw new ExitError(`error : ${error.message}`, 1, { cause: error })
    throw error
  }
}
