import { escapeBytes, escapeControls } from '@ipfs-cluster/api'
import type { CommandContext, LiveLine } from '@ipfs-cluster/cli-kit'
import type { Remedy } from '@ipfs-cluster/snapshots/errors'
import { AliasRecord } from '@ipfs-cluster/snapshots/run'
import type { SessionInit } from '@ipfs-cluster/snapshots/run'
import type { Globals } from '../globals.ts'
import { userRecords } from '../record-store.ts'
import { hintOf } from '../remedies.ts'
import { cacheDirectory } from '../user-defaults.ts'
import { optionalKeys } from './keys.ts'

type Print = (text: string, remedy?: Remedy) => void

export interface UserSession extends SessionInit {
  readonly onWarning: Print
  readonly onNotice: Print
}

/**
 * Gives the snapshot engine the keys, the records and the cache of the user, and prints its messages.
 *
 * @param hosts - the addresses of the peers
 * @param line - a progress line, which each message clears
 */
export function sessionOf(io: CommandContext<Globals>, hosts: readonly string[], line?: LiveLine): UserSession {
  const printer =
    (prefix: string): Print =>
    (text, remedy) => {
      line?.clear()
      const message = remedy === undefined ? text : `${text}. ${hintOf(remedy, io)}`
      io.stderr.write(`${prefix}${escapeControls(escapeBytes(message))}\n`)
    }
  return {
    keyFile: () => optionalKeys(io, io.globals['key-file']),
    records: userRecords(io, hosts),
    cacheDirectory: cacheDirectory(io),
    onWarning: printer('warning: '),
    onNotice: printer('')
  }
}

/** Opens the trust record of an alias. */
export function aliasRecord(io: CommandContext<Globals>, hosts: readonly string[], name: string): AliasRecord {
  return new AliasRecord(userRecords(io, hosts), name, sessionOf(io, hosts).onWarning)
}
