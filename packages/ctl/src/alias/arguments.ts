import { ALIAS_NAME, DEFAULT_KEEP } from '@ipfs-cluster/api'
import { arg, bool, ExitError, int } from '@ipfs-cluster/cli-kit'
import { waitTimeoutFlag } from '../arguments/flags.ts'

export const aliasArg = arg({ required: true, description: 'name of the alias, or USER:NAME for the alias of a user' })

export const keepFlag = int({
  default: DEFAULT_KEEP,
  summary: 'number of versions that the alias keeps. Later versions inherit it'
})

export const waitFlags = {
  wait: bool({ summary: 'wait until the alias has switched' }),
  'wait-timeout': waitTimeoutFlag
}

/** A name such as `..` would change the path of the request. @throws ExitError if the name is missing or invalid */
export function readAliasName(text = ''): string {
  if (ALIAS_NAME.test(text.slice(text.indexOf(':') + 1))) return text
  if (text === '') throw new ExitError('error : specify the name of the alias')
  throw new ExitError(
    `error : invalid alias name ${JSON.stringify(text)}. Use up to 63 lowercase letters, digits, hyphens, underscores and single dots, and start with a letter or a digit.`
  )
}
