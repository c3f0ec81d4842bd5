import { ExitError } from '@ipfs-cluster/cli-kit'
import type { FlagDefaults, Io } from '@ipfs-cluster/cli-kit'

/** File with the user's defaults of the global options; undefined for a user without a home. */
export function defaultsFile({ env }: Pick<Io, 'env'>): string | undefined {
  const base = env.XDG_CONFIG_HOME || (env.HOME ? `${env.HOME}/.config` : undefined)
  return base === undefined ? undefined : `${base}/ipfs-cluster-ctl/config.json`
}

/**
 * The user's defaults, which every run needs. A file that cannot be read counts as empty.
 *
 * @throws ExitError if the file is not a JSON object
 */
export async function userDefaults(io: Pick<Io, 'env'>): Promise<FlagDefaults> {
  const source = defaultsFile(io)
  if (source === undefined) return { texts: {}, source: '' }
  try {
    return { texts: await readDefaults(source), source }
  } catch (error) {
    if (error instanceof ExitError) throw error
    return { texts: {}, source }
  }
}

/**
 * Reads the file that `config set` writes with conf. Loading conf would take longer than most runs of this program.
 *
 * @returns texts by the first name of the option; none if there is no file
 * @throws ExitError if the file is not a JSON object; the error of the system if it cannot be read
 */
export async function readDefaults(path: string): Promise<Record<string, string>> {
  const { readFileSync } = await import('node:fs')
  let text
  try {
    text = readFileSync(path, 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return {}
    throw error
  }
  return text === '' ? {} : parseTexts(text, path)
}

function parseTexts(text: string, path: string): Record<string, string> {
  try {
    const document: unknown = JSON.parse(text)
    if (typeof document !== 'object' || document === null || Array.isArray(document))
      throw new Error('it is not a JSON object')
    return Object.fromEntries(Object.entries(document).map(([key, value]) => [key, String(value)]))
  } catch (error) {
    // A syntax error quotes the file, which may contain a password.
    throw ExitError.during(
      `reading ${path}: correct or remove it`,
      error instanceof SyntaxError ? 'invalid JSON' : error
    )
  }
}
