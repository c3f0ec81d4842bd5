import { readFile } from 'node:fs/promises'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { explainSystemError } from '@ipfs-cluster/api'
import type { WalkOptions } from '@ipfs-cluster/snapshots/files'

/**
 * Compiles rules in the format of `.gitignore`.
 *
 * @param path - file with further rules; empty for none
 * @throws ExitError if that file cannot be read
 */
export async function ignoreRules(rules: readonly string[], path: string): Promise<WalkOptions['ignores']> {
  if (rules.length === 0 && path === '') return undefined
  const { default: ignore } = await import('ignore')
  const text =
    path === ''
      ? ''
      : await readFile(path, 'utf8').catch((error: unknown) => {
          throw ExitError.during('reading --ignore-rules-path', explainSystemError(error, 'open', path))
        })
  const matcher = ignore({ ignorecase: false, allowRelativePaths: true }).add(text).add(rules)
  return (each) => matcher.ignores(each)
}
