import { encodePin, pinKey } from '../../state/codec/index.ts'
import type { Entry } from '@ipfs-cluster/raft'
import { EntryType } from '@ipfs-cluster/raft'
import type { LogOp } from './log-op.ts'
import { decodeLogOp } from './log-op.ts'

/** A command that is expected in the log. */
export interface ExpectedCommand extends Disposable {
  isApplied: boolean
}

/** Recognizes commands by their content when they are applied, because a Go leader does not return their index. */
export class AppliedWatch {
  readonly #expected = new Map<ExpectedCommand, string>()

  /** Starts watching for a command. Call this before the command is sent. */
  expect(op: LogOp): ExpectedCommand {
    const command: ExpectedCommand = { isApplied: false, [Symbol.dispose]: () => void this.#expected.delete(command) }
    this.#expected.set(command, keyOf(op))
    return command
  }

  onApplied(entries: readonly Entry[]): void {
    if (this.#expected.size === 0) return
    const keys = new Set(entries.flatMap((entry) => commandOf(entry) ?? []).map(keyOf))
    for (const [command, key] of this.#expected) command.isApplied ||= keys.has(key)
  }

  /** Marks all expected commands as applied, because the commands that a snapshot includes never appear as entries. */
  onRestored(): void {
    for (const command of this.#expected.keys()) command.isApplied = true
  }
}

/**
 * Caches the key of the pin that each entry changes. After an election, all pending changes search the same entries.
 */
const pinKeys = new WeakMap<Entry, string>()

/**
 * Searches entries for exactly this command. An edit keeps the timestamp, so all fields are compared.
 *
 * @returns `superseded` if another change of the same pin follows it
 */
export function findCommand(entries: readonly Entry[], op: LogOp): 'absent' | 'latest' | 'superseded' {
  const key = pinKey(op.pin.cid)
  const pin = encodePin(op.pin)
  const changes = entries.filter((entry) => pinKeyOf(entry) === key).flatMap((entry) => commandOf(entry) ?? [])
  const index = changes.findLastIndex(
    (other) => keyOf(other) === keyOf(op) && Buffer.compare(encodePin(other.pin), pin) === 0
  )
  if (index === -1) return 'absent'
  return index === changes.length - 1 ? 'latest' : 'superseded'
}

function pinKeyOf(entry: Entry): string | undefined {
  if (!pinKeys.has(entry)) {
    const op = commandOf(entry)
    pinKeys.set(entry, op === undefined ? '' : pinKey(op.pin.cid))
  }
  return pinKeys.get(entry)
}

function keyOf({ type, pin }: LogOp): string {
  return `${type} ${pinKey(pin.cid)} ${pin.timestamp.toMilliseconds()}`
}

function commandOf({ type, data }: Entry): LogOp | undefined {
  try {
    return type === EntryType.command ? decodeLogOp(data) : undefined
  } catch {
    // `RaftState` logs invalid commands, so they are skipped silently here.
    return undefined
  }
}
