import { ALIAS_NAME, DEFAULT_KEEP } from '@ipfs-cluster/api'
import type { NewAliasVersion } from '@ipfs-cluster/api'
import { arg, ExitError, int, string } from '@ipfs-cluster/cli-kit'
import { waitFlags } from '../arguments/flags.ts'
import { readCid } from '../arguments/parse.ts'

export const aliasArg = arg({ required: true, description: 'name of the alias, or USER:NAME for the alias of a user' })

export const keepFlag = int({
  default: DEFAULT_KEEP,
  summary: 'number of versions that the alias keeps. Later versions inherit it'
})

export const ifFlag = string({ summary: 'fail unless the alias points to this CID, and no other content is pending' })

export const switchFlags = waitFlags('the alias has switched')

/** A name such as `..` would change the path of the request. @throws ExitError if the name is missing or invalid */
export function readAliasName(text = ''): string {
  if (ALIAS_NAME.test(text.slice(text.indexOf(':') + 1))) return text
  if (text === '') throw new ExitError('error : specify the name of the alias')
  throw new ExitError(
    `error : invalid alias name ${JSON.stringify(text)}. Use up to 63 lowercase letters, digits, hyphens, underscores and single dots, and start with a letter or a digit.`
  )
}

/** The settings of a new version that are on the command line. */
export function readVersionFlags(
  flags: { keep: number; if: string },
  given: ReadonlySet<string>
): Pick<NewAliasVersion, 'keep' | 'ifCid'> {
  return {
    keep: given.has('keep') ? flags.keep : undefined,
    ifCid: given.has('if') ? readCid(flags.if, 'parsing --if') : undefined
  }
}
