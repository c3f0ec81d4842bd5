import { parseByteSize, ROLES } from '@ipfs-cluster/api'
import type { UserInfo, UserSettings } from '@ipfs-cluster/api'
import { arg, bool, ExitError, string, uint } from '@ipfs-cluster/cli-kit'
import type { FlagValues } from '@ipfs-cluster/cli-kit'

export const userArg = arg({ required: true, description: 'name of the user' })

/** Flags for the role, the quotas and the policies of a user. */
export const userFlags = {
  role: string({ choices: ROLES, summary: 'role of the user: user, viewer, operator or admin' }),
  'max-bytes': string({ summary: 'quota on the size of pinned content, such as 10GB (0 for no limit)' }),
  'max-pins': uint({ summary: 'quota on pin requests (0 for no limit)' }),
  'max-in-progress': uint({ summary: 'quota on CIDs that are still being fetched (0 for no limit)' }),
  policy: string({ summary: 'placement policy of new pins', empty: 'for the default of the cluster' }),
  'allow-policies': string({
    summary: 'other policies that the user can select, separated by commas',
    form: 'list',
    empty: 'for none'
  }),
  encrypt: bool({ summary: 'refuse plaintext from the user, and make "add" encrypt (--encrypt=false to end that)' })
}

/** The settings that are on the command line. */
export function givenSettings(flags: FlagValues<typeof userFlags>, given: ReadonlySet<string>): UserSettings {
  return {
    ...(given.has('role') && { role: readChoice('role', flags.role, ROLES) }),
    ...(given.has('max-bytes') && { maxBytes: readSize(flags['max-bytes']) }),
    ...(given.has('max-pins') && { maxPins: flags['max-pins'] }),
    ...(given.has('max-in-progress') && { maxInProgress: flags['max-in-progress'] }),
    ...(given.has('encrypt') && { encrypt: flags.encrypt }),
    ...(given.has('policy') && { policy: flags.policy }),
    ...(given.has('allow-policies') && { allowedPolicies: flags['allow-policies'].split(',').filter(Boolean) })
  }
}

/** A line for standard error if quotas or policies were set for a role that ignores them; otherwise empty. */
export function ignoredSettingsWarning({ role }: UserInfo, settings: UserSettings): string {
  if (role === 'user' || Object.keys(settings).every((key) => key === 'role' || key === 'encrypt')) return ''
  return `warning: quotas and policies have no effect for the role "${role}". They apply only to the role "user".\n`
}

/** @throws ExitError if the argument is missing */
export function readUser(name = ''): string {
  if (name === '') throw new ExitError('error : specify the name of the user')
  return name
}

/** @throws ExitError if the text is none of the words */
export function readChoice<W extends string>(noun: string, text: string, words: readonly W[]): W {
  const word = words.find((each) => each === text)
  if (word !== undefined) return word
  throw new ExitError(`error : unknown ${noun} ${JSON.stringify(text)}. Use one of: ${words.join(', ')}`)
}

/** @throws ExitError if the text is not a size */
export function readSize(text: string): number {
  try {
    return parseByteSize(text)
  } catch (cause) {
    throw new ExitError(`error : invalid size ${JSON.stringify(text)}. Use a size such as 500MB or 2GiB.`, 1, { cause })
  }
}
