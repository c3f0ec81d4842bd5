import { escapeBytes, escapeControls, plainReason } from '@ipfs-cluster/api'
import type { ErrorCode } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import { ApiError, TransportError } from '@ipfs-cluster/client'
import { messageOf } from '@ipfs-cluster/runtime'
import { EXIT } from '../exit-status.ts'
import { NewerFormatError } from '../newer-format.ts'
import { countOf } from '../output/text/humanize.ts'

/** Errors that every further entry would have too. */
const FATAL_SYSTEM_CODES = ['ENOSPC', 'EDQUOT', 'EROFS']
const FATAL_CODES: readonly ErrorCode[] = [
  'ERR_UNAUTHORIZED',
  'ERR_FORBIDDEN',
  'ERR_RATE_LIMIT',
  'ERR_OVERLOADED',
  'ERR_NOT_READY',
  'ERR_NOT_RUNNING',
  'ERR_PEER_EXCLUDED',
  'ERR_RECORDS_INCOMPLETE'
]

/** Reports the entries that a download cannot restore, so that it goes on with the others. */
export class Failures {
  readonly #print: (line: string) => void
  readonly #signal: AbortSignal
  #count = 0

  constructor(print: (line: string) => void, signal: AbortSignal) {
    this.#print = print
    this.#signal = signal
  }

  /** @param path - empty for the requested entry itself @throws the error if it ends the download */
  add(path: string, error: unknown): void {
    this.#signal.throwIfAborted()
    if (path === '' || isFatal(error)) throw error
    this.#count++
    this.#print(`failed: ${escapeControls(escapeBytes(`${path}: ${reasonOf(error)}`))}\n`)
  }

  /** @throws ExitError if an entry has failed */
  check(): void {
    if (this.#count === 0) return
    throw new ExitError(`error : the restore is incomplete: ${countOf(this.#count, 'path')} failed`, EXIT.incomplete, {
      hints: ['All other files are restored. Repeat the command to retry these, or get them from an earlier version.']
    })
  }
}

/** True for an error that is not about one entry. */
export function isFatal(error: unknown): boolean {
  if (error instanceof NewerFormatError) return true
  if (error instanceof ApiError) return FATAL_CODES.includes(error.code)
  const { code = '', name } = ((error as Error).cause ?? error) as NodeJS.ErrnoException
  return error instanceof TransportError || FATAL_SYSTEM_CODES.includes(code) || name === 'AbortError'
}

/** The message of an error, for use in another one. */
export function reasonOf(error: unknown): string {
  return plainReason(messageOf(error)).replace(/^error ?\w*: /, '')
}
