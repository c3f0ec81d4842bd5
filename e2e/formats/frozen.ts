/** The data that each release has written (docs/dev/spec/formats.md#frozen-fixtures). Never edit these fixtures. */
import { hash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export const FROZEN: string = join(import.meta.dirname, 'fixtures/frozen')

/** What a frozen cluster has. Its tokens and keys are for tests only. */
export interface Facts {
  readonly secret: string
  /** Of the administrator. */
  readonly password: string
  readonly valid: Record<'alice' | 'bob', string>
  /** Each is invalid because of another kind of record. */
  readonly revoked: Record<'token' | 'family' | 'creator' | 'user', string>
  readonly cids: Record<'plain' | 'claimed' | 'trashed' | 'denied', string> & { coded?: string }
  /** The path of the IPNS name of Alice's site. */
  readonly ipns: string
  /** The file of the encryption key of Alice. */
  readonly key: string
  readonly invitation: string
}

/** The releases whose fixtures `freeze.ts` has written. `0.1.0` is 65a8d08d5. */
export function frozenReleases(): string[] {
  return readdirSync(FROZEN).filter((name) => existsSync(join(FROZEN, name, 'names.txt')))
}

/** The mains before format numbers, oldest first. Their own programs wrote their fixtures, with their own commands. */
export const UNNUMBERED_MAINS = ['347c45e', '564076a1', 'fe4d6e92', 'dc76407a']

/** The fixtures that the gate reads. Of the unnumbered mains, this one needs the most conversions. */
export const IN_GATE = { release: '0.1.0', unnumbered: 'fe4d6e92' }

export function readFrozen(release: string, name: string): string {
  return readFileSync(join(FROZEN, release, name), 'utf8')
}

export function factsOf(release: string, consensus: string): Facts {
  return JSON.parse(readFrozen(release, `${consensus}.json`)) as Facts
}

/** The content of the erasure-coded pin. It is too large to be replicated instead, and compresses well. */
export const CODED_CONTENT: string = Array.from({ length: 40 }, (_, i) => hash('sha256', String(i)).repeat(512)).join(
  ''
)
