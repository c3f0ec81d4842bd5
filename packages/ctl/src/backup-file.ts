import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import { BackupFooter, parseJSON } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { endsWithRecord, RECORDS_START, RECORDS_WARNING } from './legacy/records-export.ts'

/** Maximum size of the footer at the end of a backup, in bytes. */
const MAX_FOOTER = 256 * 1024

const START = '{"backup":'
const LINE_FEED = 0x0a

/** Verifies a backup as it is streamed. */
export class BackupVerifier {
  /** The number of bytes received so far. */
  size = 0
  readonly #name: string
  readonly #hash = createHash('sha256')
  /** The last bytes, which are not hashed yet. */
  #tail = Buffer.alloc(0)
  #start = ''
  #invalid: Error | undefined

  /** @param name - the name of the backup, for error messages */
  constructor(name: string) {
    this.#name = name
  }

  add(bytes: Uint8Array): void {
    this.size += bytes.length
    this.#start += Buffer.from(bytes.subarray(0, START.length - this.#start.length)).toString('latin1')
    const all = Buffer.concat([this.#tail, bytes])
    // The footer begins after the second-to-last line feed.
    const end = Math.max(all.subarray(0, -1).lastIndexOf(LINE_FEED) + 1, all.length - MAX_FOOTER)
    this.#hash.update(all.subarray(0, end))
    this.#tail = all.subarray(end)
  }

  /** Notes that the file is not valid text, which damage can cause as well as an editor. */
  reject(error: Error): void {
    this.#invalid = error
  }

  /**
   * @param acceptsRecords - true to accept the file of an earlier `records export` too, which has no checksum
   * @throws ExitError if the backup is empty, truncated or corrupt
   */
  end(acceptsRecords = false): BackupFooter {
    if (this.size === 0) throw this.#refusal('is empty')
    if (this.#invalid !== undefined)
      throw this.#refusal(
        'is corrupt, or not a backup in UTF-8 or UTF-16',
        `${this.#invalid.message}, or use another backup.`
      )
    if (acceptsRecords && this.#start.startsWith(RECORDS_START)) {
      if (!endsWithRecord(this.#tail)) throw this.#refusal('is not a backup, or is a truncated export of the records')
      return { ...BackupFooter.zero(), warnings: [RECORDS_WARNING] }
    }
    if (this.#start !== START)
      throw this.#refusal('is not a backup', 'To import an export, use "ipfs-cluster-service state import FILE".')
    const footer = footerOf(this.#tail)
    if (footer === undefined) throw this.#refusal('is truncated: its last line has no checksum')
    if (footer.sha256 !== this.#hash.digest('hex')) throw this.#refusal('is corrupt: its checksum does not match')
    return footer
  }

  #refusal(problem: string, hint = 'Use another backup.'): ExitError {
    return new ExitError(`error : ${this.#name} ${problem}. Nothing was changed`, 1, { hints: [hint] })
  }
}

/**
 * Reads the footer of a file without verifying it. Resolves to undefined if the footer is missing, or the path is not a
 * regular file.
 */
export async function readFooter(path: string): Promise<BackupFooter | undefined> {
  const stats = await stat(path).catch(() => undefined)
  if (stats?.isFile() !== true) return undefined
  const chunks = createReadStream(path, { start: Math.max(0, stats.size - MAX_FOOTER) })
  const tail = await buffer(chunks).catch(() => Buffer.alloc(0))
  return footerOf(tail.subarray(tail.subarray(0, -1).lastIndexOf(LINE_FEED) + 1))
}

function footerOf(line: Buffer): BackupFooter | undefined {
  try {
    const footer = BackupFooter.fromJSON(parseJSON(line.toString()))
    return footer.sha256 === '' ? undefined : footer
  } catch {
    return undefined
  }
}
