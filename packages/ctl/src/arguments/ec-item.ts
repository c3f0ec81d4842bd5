import { arg, ExitError } from '@ipfs-cluster/cli-kit'
import type { CID } from 'multiformats/cid'
import { readCid } from './parse.ts'

export const codedItemArg = arg({ description: 'CID of an erasure-coded pin' })

/**
 * Reads the item of a command; undefined for all items.
 *
 * @throws ExitError unless there is either a CID or `--all`
 */
export function chosenItem(text: string | undefined, all: boolean): CID | undefined {
  const isGiven = text !== undefined && text !== ''
  if (isGiven === all) throw new ExitError('error : specify either a CID or --all')
  return isGiven ? readCid(text, 'parsing cid') : undefined
}
