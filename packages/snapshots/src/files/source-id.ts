import { hash } from 'node:crypto'
import { hostname } from 'node:os'

/**
 * Returns the default for `AliasTarget.source`. The ID is not secret: a peer can confirm a guess.
 *
 * @param path - absolute, without symbolic links
 */
export function sourceIdOf(path: string): string {
  return hash('sha256', `${hostname()}\0${path}`).slice(0, 16)
}
