import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Recorded run of a program of the Go release v1.1.6, with its input and output. Values that differ between runs (peer
 * IDs, ports, directories) are replaced by placeholders such as `$PEER0`.
 */
export interface Transcript {
  readonly name: string
  /** Command line, including the name of the program. */
  readonly argv: readonly string[]
  readonly stdin: string
  readonly env: Readonly<Record<string, string>>
  /** @default $FIX */
  readonly cwd?: string
  readonly stdout: string
  readonly stderr: string
  readonly exit_code: number
  /** Regular expressions for parts that may differ. */
  readonly volatile: readonly string[]
  readonly match: { readonly stdout: StdoutMatch; readonly stderr: 'reference' | 'pattern' | 'last-line' }
  /** False if the Go program did not end. */
  readonly replay?: boolean
  /** Files that exist before the run. */
  readonly files_before?: readonly { readonly path: string; readonly content: string }[]
  readonly files_after?: readonly { readonly path: string; readonly mode: string }[]
  /** Content of files after the run, with placeholders. */
  readonly content_after?: Readonly<Record<string, string>>
  /** Signals to send, each after some seconds or after a pattern in the output. */
  readonly signals?: readonly (readonly [wait: number | string, signal: number | string])[]
}

/** Comparison mode of standard output. */
export type StdoutMatch =
  | 'exact'
  | 'lines-any-order'
  | 'blocks-any-order'
  | 'json-stream-any-order'
  | 'json-array-any-order'
  | 'pattern'
  | 'reference'

/** Values by their placeholder: `{ $PEER0: '12D3KooW...' }`. */
export type Placeholders = Readonly<Record<string, string>>

/** A transcript as recorded, with null for absent values. */
interface Recorded extends Omit<Transcript, 'stdin' | 'env' | 'cwd'> {
  readonly stdin: string | null
  readonly env: Transcript['env'] | null
  readonly cwd?: string | null
}

/**
 * Reads the transcripts of a package. They have to be replayed in order, since later ones depend on earlier ones.
 *
 * @param tests - test directory of the package
 * @param name - name of the file in its `fixtures`
 */
export function readTranscripts(tests: string, name: string): Transcript[] {
  const text = readFileSync(join(tests, 'fixtures', `${name}.json`), 'utf8')
  const { transcripts } = JSON.parse(text) as { transcripts: Recorded[] }
  return transcripts.map(({ stdin, env, cwd, ...rest }) => ({
    ...rest,
    stdin: stdin ?? '',
    env: env ?? {},
    ...(typeof cwd === 'string' && { cwd })
  }))
}

/** Replaces placeholders with values, the longest placeholders first. */
export function fillIn(text: string, placeholders: Placeholders): string {
  return byLength(Object.keys(placeholders)).reduce((all, key) => all.replaceAll(key, placeholders[key] ?? ''), text)
}

/** Replaces values with placeholders, the longest values first. */
export function abstractFrom(text: string, placeholders: Placeholders): string {
  const keys = new Map(Object.entries(placeholders).map(([key, value]) => [value, key]))
  return byLength([...keys.keys()]).reduce((all, value) => all.replaceAll(value, keys.get(value) ?? ''), text)
}

function byLength(texts: readonly string[]): string[] {
  return texts.filter((text) => text !== '').sort((a, b) => b.length - a.length)
}
