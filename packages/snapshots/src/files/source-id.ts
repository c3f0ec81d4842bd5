import { hash } from 'node:crypto'
import { hostname } from 'node:os'

/** The default of `AliasTarget.source`. It is not secret: a peer can confirm a guess. @param path - absolute, without links */
export function sourceIdOf(path: string): string {
  return hash('sha256', `${hostname()}\0${path}`).slice(0, 16)
}
