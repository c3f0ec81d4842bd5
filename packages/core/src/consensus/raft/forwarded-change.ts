import { ClusterError } from '@ipfs-cluster/api'
import { LRUCache } from 'lru-cache'
import { msgpack } from '../../state/codec/index.ts'
import type { Condition } from './condition.ts'
import { decodeLogOp, encodeLogOp } from './log-op.ts'
import type { LogOp } from './log-op.ts'

const { boolean, bytes, field, optional, struct, text, uint } = msgpack

const NO_VALUE = new Uint8Array(0)

/**
 * A change that a follower sends to the leader. Go peers do not support this extension. An abandoned attempt can arrive
 * long after its retry, and would then undo later changes. `term` and `id` prevent that.
 */
export interface ForwardedChange {
  readonly op: LogOp
  /** If absent, the change is unconditional. */
  readonly condition?: Condition | undefined
  /** Fencing token: only the leader of this term accepts the change. */
  readonly term: number
  /** Idempotency key, the same for all attempts. */
  readonly id: string
}

/** Response of the leader to a {@link ForwardedChange}. */
export interface ChangeResult {
  /** False if the condition was not met. */
  readonly isMade: boolean
  /** Log index that a peer must apply before its reads reflect the result. */
  readonly index: number
}

interface ChangeFields {
  command: Uint8Array
  term: number
  id: string
  hasCondition: boolean
  /** Empty if the pin is absent or cannot be decoded. */
  value: Uint8Array
}

const fields = struct<ChangeFields>({
  command: field('Command', bytes),
  term: field('Term', uint),
  id: field('ID', text),
  hasCondition: optional('HasCondition', boolean),
  value: field('Value', bytes)
})

const MAX_ID_LENGTH = 64

export const forwardedChangeMsgpack: msgpack.MsgpackCodec<ForwardedChange> = {
  write(writer, { op, condition, term, id }) {
    const value = condition?.value ?? NO_VALUE
    const hasCondition = condition !== undefined
    fields.write(writer, { command: encodeLogOp(op), term, id, hasCondition, value })
  },
  read(reader) {
    const { command, term, id, hasCondition, value } = fields.read(reader)
    const op = decodeLogOp(command)
    if (op === undefined) throw reader.fail('the change has an unknown type')
    if (id === '' || id.length > MAX_ID_LENGTH) throw reader.fail('the change has no valid ID')
    if (!hasCondition) return { op, term, id }
    return { op, term, id, condition: { value: value.length === 0 ? undefined : value } }
  },
  zero: () => {
    throw new ClusterError('ERR_BAD_ENCODING', 'the change is missing')
  },
  isEmpty: () => false
}

export const changeResultMsgpack: msgpack.MsgpackCodec<ChangeResult> = struct<ChangeResult>({
  isMade: field('Made', boolean),
  index: field('Index', uint)
})

/** Number of results that {@link RecentChanges} keeps. */
const MAX_RECENT = 16_384

/** Results of the latest forwarded changes, so that a duplicate is not committed again. */
export class RecentChanges {
  readonly #results = new LRUCache<string, Promise<ChangeResult>>({ max: MAX_RECENT })

  /** Calls `commit` unless an attempt with this ID is pending or has succeeded. */
  once(id: string, commit: () => Promise<ChangeResult>): Promise<ChangeResult> {
    const known = this.#results.get(id)
    if (known !== undefined) return known
    const result = commit()
    this.#results.set(id, result)
    result.catch(() => this.#results.delete(id))
    return result
  }
}
