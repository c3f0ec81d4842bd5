import { ALIAS_NAME, DEFAULT_KEEP, RETENTION_OPTIONS, retentionChanges, splitEditPath } from '@ipfs-cluster/api'
import type { RetentionChanges } from '@ipfs-cluster/api'
import { arg, ExitError, int, string } from '@ipfs-cluster/cli-kit'
import type { FlagValues } from '@ipfs-cluster/cli-kit'
import type { CID } from 'multiformats/cid'
import { waitFlags } from '../arguments/flags.ts'
import { readCid } from '../arguments/parse.ts'

export const aliasArg = arg({ required: true, description: 'name of the alias, or USER:NAME for the alias of a user' })

export const aliasVersionArg = arg({ required: true, description: 'NAME or USER:NAME, with @VERSION for one version' })

export const retentionFlags = {
  keep: int({ default: DEFAULT_KEEP, summary: 'number of newest versions to keep. The alias stores each --keep rule' }),
  'keep-daily': int({
    summary: 'also keep the newest version of this many days that have one, in UTC. 0 turns it off'
  }),
  'keep-weekly': int({ summary: 'like --keep-daily, for weeks' }),
  'keep-monthly': int({ summary: 'like --keep-daily, for months' }),
  'keep-yearly': int({ summary: 'like --keep-daily, for years' })
}

export const ifFlag = string({ summary: 'fail unless the alias points to this CID, and no other content is pending' })

export const switchFlags = waitFlags('the version has its replicas, and the alias has switched')

/**
 * Validates an alias name. A name such as `..` would change the path of the request.
 *
 * @throws ExitError if the name is missing or invalid
 */
export function readAliasName(text = ''): string {
  if (/^\s*:/.test(text))
    throw new ExitError(
      `error : the user in ${JSON.stringify(text)} is empty. Write USER:NAME, or NAME for your own alias`
    )
  if (ALIAS_NAME.test(text.slice(text.indexOf(':') + 1))) return text
  if (text === '') throw new ExitError('error : specify the name of the alias')
  throw new ExitError(
    `error : invalid alias name ${JSON.stringify(text)}. Use up to 63 lowercase letters, digits, hyphens, underscores and single dots, and start with a letter or a digit.`
  )
}

/** True for the number or the ID of a version. */
export function isVersion(text: string): boolean {
  return /^\d+(-[0-9a-f]+)?$/.test(text)
}

/** Reads `NAME` or `NAME@VERSION`. @throws ExitError if a part is invalid */
export function readAliasVersion(text = ''): { name: string; version: string | undefined } {
  // The name of a user can contain @, so only the last @ after the colon starts a version.
  const [, alias = text, version] = /^(.+)@([^@:]*)$/.exec(text) ?? []
  const name = readAliasName(alias)
  if (version === undefined || isVersion(version)) return { name, version }
  throw new ExitError(
    `error : invalid version ${JSON.stringify(version)}. Use a number or an ID from "alias show ${name}".`
  )
}

/** Reads `NAME/PATH` or `@NAME/PATH`. @throws ExitError if either part is missing or invalid */
export function readAliasPath(text = ''): { name: string; path: string[] } {
  const [name = '', ...steps] = text.replace(/^@/, '').split('/')
  if (/@[^@:]*$/.test(name)) throw new ExitError('error : an edit applies to the newest version. Omit @VERSION.')
  return { name: readAliasName(name), path: readEditPath(steps.join('/')) }
}

/** Splits a path in an alias into its segments. @throws ExitError if the path is empty or invalid */
export function readEditPath(text: string): string[] {
  try {
    return splitEditPath(text)
  } catch (error) {
    throw ExitError.during('', error)
  }
}

/** The retention rules that are on the command line. */
export function readRetention(flags: FlagValues<typeof retentionFlags>, given: ReadonlySet<string>): RetentionChanges {
  return retentionChanges((rule) => (given.has(RETENTION_OPTIONS[rule]) ? flags[RETENTION_OPTIONS[rule]] : undefined))
}

/** @throws ExitError unless `--if` is absent or a CID */
export function readIf(flags: { if: string }, given: ReadonlySet<string>): CID | undefined {
  return given.has('if') ? readCid(flags.if, 'parsing --if') : undefined
}
