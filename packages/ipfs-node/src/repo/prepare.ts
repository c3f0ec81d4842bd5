import { existsSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { StartError } from '../errors.ts'
import { UNNUMBERED_FORMAT } from '../legacy/unnumbered.ts'
import { writeDurably } from '../store/files.ts'
import { FORMAT_NAME, REPO_FORMAT } from './format.ts'
import { checkRepo, REFUSAL } from './refusal.ts'

/**
 * Checks the format of a repo, or creates its directory and its format number. Call it before anything else uses the
 * directory.
 *
 * @param mode - permissions of a new directory
 * @throws StartError if this version cannot open the repo, which then is unchanged
 */
export async function prepareRepo(path: string, mode?: number): Promise<void> {
  const refusal = checkRepo(path)
  if (refusal !== undefined) throw new StartError(`${REFUSAL}${refusal.problem}. ${refusal.advice}`)
  await mkdir(path, { recursive: true, mode })
  const file = join(path, FORMAT_NAME)
  // A new repo gets its number before its index.
  const format = existsSync(join(path, 'index', 'CURRENT')) ? UNNUMBERED_FORMAT : REPO_FORMAT
  if (!existsSync(file)) await writeDurably(file, `${format}\n`)
}
