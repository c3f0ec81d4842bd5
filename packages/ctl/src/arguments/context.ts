import { arg, ExitError } from '@ipfs-cluster/cli-kit'
import type { GoArg } from '@ipfs-cluster/cli-kit'

export const contextArg: GoArg = arg({ required: true, description: 'name of the context' })

/** @throws ExitError if the name is missing or malformed */
export function readContextName(text = ''): string {
  if (/^[a-z\d][\w.@-]*$/i.test(text)) return text
  throw new ExitError('error : specify the name of a context. Use letters, digits and characters of "._@-"')
}
