import { pinKey } from '../../state/codec/index.ts'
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

  /** Call it before the command is sent. */
  expect(op: LogOp): ExpectedCommand {
    const command: ExpectedCommand = { isApplied: false, [Symbol.dispose]: () => void this.#expected.delete(command) }
    this.#expected.set(command, keyOf(op))
    return command
  }

  onApplied(entries: readonly Entry[]): void {
    if (this.#expected.size === 0) return
    const keys = new Set(entries.map(keyOfEntry))
    for (const [command, key] of this.#expected) command.isApplied ||= keys.has(key)
  }

  /** Commands that a snapshot includes never appear as entries. */
  onRestored(): void {
    for (const command of this.#expected.keys()) command.isApplied = true
  }
}

function keyOf({ type, pin }: LogOp): string {
  return `${type} ${pinKey(pin.cid)} ${pin.timestamp.toMilliseconds()}`
}

function keyOfEntry({ type, data }: Entry): string | undefined {
  try {
    const op = type === EntryType.command ? decodeLogOp(data) : undefined
    return op && keyOf(op)
  } catch {
    // The state logs invalid commands.
    return undefined
  }
}
