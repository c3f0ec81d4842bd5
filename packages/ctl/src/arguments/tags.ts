import { parseTags } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'

/** @throws ExitError unless each text has the form `NAME=VALUE` */
export function readTags(pairs: readonly string[]): Record<string, string> {
  try {
    return parseTags(pairs)
  } catch (error) {
    throw ExitError.during('parsing --tag', error)
  }
}
