/** The format number of a repo. The cluster peer imports this module, so it must not load the node. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describeNewerFormat, VERSION } from '@ipfs-cluster/api/version'

/** Format of a new repo, and the highest one that this version opens. A start never changes the number of a repo. */
export const REPO_FORMAT = 1

/** Name of the file in a repo, and of the object in a bucket, that stores the format number as a line of text. */
export const FORMAT_NAME = 'format'

/** Prefix of each message about an unsupported format number. */
export const UNSUPPORTED_FORMAT = 'unsupported format: '

/** The reason why storage must not be opened. */
export interface Refusal {
  /** Description of the problem, without a final period. */
  problem: string
  advice: string
}

/**
 * @param subject - path or URL of the storage
 * @param text - content of its {@link FORMAT_NAME}
 * @returns undefined if this version can open the storage
 */
export function checkFormat(subject: string, text: string, supported: number): Refusal | undefined {
  const found = /^[1-9]\d{0,8}\s*$/.test(text) ? Number(text) : undefined
  if (found === undefined) {
    return {
      problem:
        `${UNSUPPORTED_FORMAT}${subject}/${FORMAT_NAME} is malformed, so the data may be newer than format ` +
        `${supported}, the highest that version ${VERSION} reads`,
      advice: `Restore it from a backup. If only this version has written the data, write ${supported} to it.`
    }
  }
  if (found <= supported) return undefined
  return {
    problem: UNSUPPORTED_FORMAT + describeNewerFormat(subject, found, supported),
    advice: 'Upgrade to the version that wrote it, or choose an empty location.'
  }
}

/**
 * Checks the format without modifying the repo.
 *
 * @returns undefined if this version can open the repo, or the repo is new or unnumbered
 */
export function checkRepoFormat(path: string): Refusal | undefined {
  const file = join(path, FORMAT_NAME)
  if (!existsSync(file)) return undefined
  try {
    return checkFormat(path, readFileSync(file, 'utf8'), REPO_FORMAT)
  } catch (err) {
    return { problem: `cannot read ${file}: ${(err as Error).message}`, advice: 'Check its permissions and the disk.' }
  }
}
