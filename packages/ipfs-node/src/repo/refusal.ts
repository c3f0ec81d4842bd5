/** Reasons to refuse a repo. The cluster peer imports this module, so it must not load the node. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { checkRepoFormat } from './format.ts'
import type { Refusal } from './format.ts'

export { UNSUPPORTED_FORMAT } from './format.ts'

/** Start of the message of a failed start that a retry cannot fix. The message includes the next step. */
export const REFUSAL = 'refusing to start: '
/** Prefix of the node's log lines that the peer logs as warnings. */
export const WARNING = 'warning: '

/**
 * Checks a repo without modifying it.
 *
 * @returns undefined unless the directory is a Kubo repository, or is in an unsupported format
 */
export function checkRepo(path: string): Refusal | undefined {
  if (!existsSync(join(path, 'datastore_spec'))) return checkRepoFormat(path)
  return {
    problem: `${path} is a Kubo repository, which the embedded IPFS node cannot read`,
    advice: 'Set ipfs_node.repo to another directory, or set ipfs_node.enabled to false and run Kubo.'
  }
}
