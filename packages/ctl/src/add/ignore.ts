import { readFile } from 'node:fs/promises'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { escapeBytes, escapeControls, explainSystemError } from '@ipfs-cluster/api'
import type { WalkOptions } from '@ipfs-cluster/snapshots/files'

/**
 * Compiles rules in the format of `.gitignore`. A rule that begins with the absolute path of a source names one path
 * instead, as a warning prints it.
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
  const all = [...text.split(/\r?\n/), ...rules]
  const compile = (source: string): ((below: string) => boolean) => {
    const prefix = source === '/' ? source : `${printed(source)}/`
    const named = new Set(all.filter((rule) => rule.startsWith(prefix)))
    const paths = new Set(Array.from(named, (rule) => withoutSlash(rule.slice(prefix.length))))
    // Below the root directory, an absolute path is also a pattern with the same meaning.
    const patterns = source === '/' ? all : all.filter((rule) => !named.has(rule))
    const matcher = ignore({ ignorecase: false, allowRelativePaths: true }).add(patterns)
    return (below) => matcher.ignores(below) || (paths.size > 0 && paths.has(printed(withoutSlash(below))))
  }
  const bySource = new Map<string, ReturnType<typeof compile>>()
  return (below, source) => {
    const ignores = bySource.get(source) ?? compile(source)
    bySource.set(source, ignores)
    return ignores(below)
  }
}

function printed(path: string): string {
  return escapeControls(escapeBytes(path))
}

function withoutSlash(path: string): string {
  return path.replace(/\/$/, '')
}
