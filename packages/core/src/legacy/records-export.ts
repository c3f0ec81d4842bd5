/** Reads the file of `records export` of fe4d6e92: one record on each line, sorted by key, without a header or pins. */
import { BACKUP_FORMAT, BackupEntry, ClusterError } from '@ipfs-cluster/api'
import type { PinRequest } from '@ipfs-cluster/api'
import { FOLLOW_FAILURES, REQUESTS, SIZES, USERS } from '../consensus/records/index.ts'
import { BACKUP_KINDS } from '../operations/backup/record-kinds.ts'

/** See `BackupLine`. */
interface Line {
  readonly number: number
  readonly text?: string | undefined
}

const EXPORTED_KINDS = [...BACKUP_KINDS, REQUESTS, SIZES, FOLLOW_FAILURES]

/** Turns an export of the records into the lines of a backup. Passes any other input through. */
export async function* asBackup(lines: AsyncIterable<Line>): AsyncGenerator<Line> {
  let converter: Converter | undefined
  let isFirst = true
  for await (const line of lines) {
    if (isFirst && isExportedRecord(line)) converter = new Converter()
    isFirst = false
    if (converter === undefined) yield line
    else yield* converter.add(line)
  }
  if (converter !== undefined) yield* converter.end()
}

/** Streams the pin requests, and holds back the other records until they can follow in the order of a restore. */
class Converter {
  /** Held back too, so that the refusal of another kind of input is the first result. */
  readonly #header: Line[] = [{ number: 0, text: JSON.stringify({ backup: BACKUP_FORMAT }) }]
  /** The records that are held back, by the position of their kind in `BACKUP_KINDS`. */
  readonly #records: Line[][] = BACKUP_KINDS.map(() => [])
  readonly #aliases = new Map<string, { number: number; versions: PinRequest[] }>();

  *add(line: Line): Generator<Line> {
    const { key, value } = entryOf(line)
    // This also refuses a backup that has lost its header, before any of its records is restored.
    if (key === '')
      throw new ClusterError(
        'ERR_BAD_BACKUP',
        `the input is not a backup, and line ${line.number} is no exported record. Use an intact file`
      )
    // Peers measure the sizes, and look up the followed names, again.
    if (SIZES.idOf(key) !== undefined || FOLLOW_FAILURES.idOf(key) !== undefined) return
    const request = REQUESTS.decode(key, Buffer.from(value))
    const held = this.#records[BACKUP_KINDS.findIndex((kind) => kind.idOf(key) !== undefined)]
    if (held !== undefined) held.push(line)
    // The restore reports a record that is invalid.
    else if (request === undefined) yield* [...this.#header.splice(0), line]
    else yield* this.#addRequest(request, line.number)
  }

  *end(): Generator<Line> {
    yield* this.#release(BACKUP_KINDS.length)
    for (const { number, versions } of this.#aliases.values()) {
      const contents = versions.map((version) => ({ ...BackupEntry.zero(), requests: [version] }))
      yield lineOf(number, { versions: contents })
    }
    yield { number: 0, text: JSON.stringify({ sha256: '' }) }
  }

  *#addRequest(request: PinRequest, number: number): Generator<Line> {
    // Removed users, denials and policies decide how a request is restored, and precede it in the file.
    yield* this.#release(BACKUP_KINDS.indexOf(USERS))
    if (request.alias !== undefined) {
      const name = `${request.owner}:${request.alias.name}`
      const alias = this.#aliases.get(name) ?? { number, versions: [] }
      alias.versions.push(request)
      this.#aliases.set(name, alias)
    } else if (request.failure === '') yield lineOf(number, { requests: [request] })
  }

  /** @param count - number of kinds, from the first */
  *#release(count: number): Generator<Line> {
    for (const lines of [this.#header, ...this.#records.slice(0, count)]) yield* lines.splice(0)
  }
}

/** The file has no header, so only a valid record identifies it. */
function isExportedRecord(line: Line): boolean {
  const { key, value } = entryOf(line)
  return EXPORTED_KINDS.some((kind) => kind.decode(key, Buffer.from(value)) !== undefined)
}

function entryOf({ text = '' }: Line): Pick<BackupEntry, 'key' | 'value'> {
  try {
    return BackupEntry.fromJSON(JSON.parse(text))
  } catch {
    return { key: '', value: '' }
  }
}

function lineOf(number: number, entry: Partial<BackupEntry>): Line {
  return { number, text: BackupEntry.toText({ ...BackupEntry.zero(), ...entry }) }
}
