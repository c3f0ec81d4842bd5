import { existsSync, readFileSync, statSync } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'
import type Conf from 'conf'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { FlagDefaults, Io } from '@ipfs-cluster/cli-kit'
import { importWithHome } from '@ipfs-cluster/cli-kit/home'
import { NewerFormatError } from './newer-format.ts'
import { explainSystemError } from '@ipfs-cluster/api'
import { decodeUserText, isEncodingError } from '@ipfs-cluster/runtime'

/** The highest format of the JSON files in the user's configuration directory that this version reads. */
export const USER_FILE_FORMAT = 1

/**
 * The key of the format number in each of those files. Without it, a file counts as format 1, so users can write one by
 * hand.
 */
export const FORMAT_KEY = '$format'

/** The user's defaults by the first name of the option. */
export type Defaults<T = string> = Conf<Record<string, T>>

/** File with the user's defaults of the global options; undefined for a user without a home. */
export function defaultsFile(io: Pick<Io, 'env'>): string | undefined {
  return userFile(io, 'config.json')
}

/** The directory of the caches; undefined for a user without a home. */
export function cacheDirectory({ env }: Pick<Io, 'env'>): string | undefined {
  const base = env.XDG_CACHE_HOME || (env.HOME ? `${env.HOME}/.cache` : undefined)
  return base === undefined ? undefined : resolve(base, 'ipfs-cluster-ctl')
}

/** Path of a file in the user's configuration directory; undefined for a user without a home. */
export function userFile({ env }: Pick<Io, 'env'>, name: string): string | undefined {
  const base = env.XDG_CONFIG_HOME || (env.HOME ? `${env.HOME}/.config` : undefined)
  return base === undefined ? undefined : `${base}/ipfs-cluster-ctl/${name}`
}

/**
 * Like `existsSync`, but true after an I/O error, so that reading the file reports the error. A directory that this
 * account cannot enter has no files of its own.
 */
export function mayExist(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) !== undefined
  } catch (error) {
    return !['EACCES', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')
  }
}

/**
 * The user's defaults, which every run needs. A file that cannot be read counts as empty.
 *
 * @throws ExitError if the file is not a JSON object, or has a newer format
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
 * Reads the user's defaults. Loads conf only if the file exists, since that adds to the startup time.
 *
 * @throws like {@link openDefaults}
 */
export async function readDefaults(path: string): Promise<Record<string, string>> {
  if (!existsSync(path)) return {}
  const entries = [...(await openDefaults<unknown>(path))].filter(([key]) => key !== FORMAT_KEY)
  return Object.fromEntries(entries.map(([key, value]) => [key, String(value)]))
}

/**
 * Opens the file of the defaults. Only the user can read it, since it may contain credentials. A change keeps all other
 * keys.
 *
 * @throws ExitError if the file is not a JSON object, or has a newer format; the error of the system if it cannot be
 * read
 */
export async function openDefaults<T = string>(path: string): Promise<Defaults<T>> {
  const { default: Conf } = await importWithHome(async () => import('conf'))
  try {
    return new Conf({
      cwd: dirname(path),
      configName: basename(path, '.json'),
      configFileMode: 0o600,
      accessPropertiesByDotNotation: false,
      // conf decodes every file as UTF-8, so its text is not used.
      deserialize: () => parseObject<T>(decodeUserText(readFileSync(path), path), path)
    })
  } catch (error) {
    if (isEncodingError(error)) throw ExitError.during('', error)
    if (error instanceof NewerFormatError || (error as NodeJS.ErrnoException).code !== undefined) throw error
    // A syntax error quotes the file, which may contain a password.
    const reason = error instanceof SyntaxError ? 'invalid JSON' : (error as Error).message
    throw ExitError.during(`reading ${path}`, `${reason}. Correct or remove the file.`)
  }
}

/**
 * Parses a file that must contain a JSON object. conf would treat other JSON values as an empty file, and ctl would
 * silently contact the default host.
 */
function parseObject<T>(text: string, path: string): Record<string, T> {
  const document: unknown = JSON.parse(text || '{}')
  if (typeof document !== 'object' || document === null || Array.isArray(document))
    throw new Error('it is not a JSON object')
  const { [FORMAT_KEY]: format = 1 } = document as Record<string, unknown>
  if (typeof format !== 'number' || !Number.isInteger(format) || format < 1)
    throw new Error(`its ${FORMAT_KEY} is not a format number`)
  if (format > USER_FILE_FORMAT) throw new NewerFormatError(path, format, USER_FILE_FORMAT)
  return document as Record<string, T>
}

/**
 * Reads or writes a file in the configuration directory of the user.
 *
 * @param path - undefined if the directory is unknown
 * @throws ExitError in that case, and if the file cannot be used
 */
export async function withUserFile<T>(path: string | undefined, use: (path: string) => T | Promise<T>): Promise<T> {
  if (path === undefined)
    throw new ExitError('error : cannot locate the directory for saved defaults. Set HOME or XDG_CONFIG_HOME.')
  try {
    return await use(path)
  } catch (error) {
    throw error instanceof ExitError ? error : ExitError.during('', explainSystemError(error, 'open', path))
  }
}
