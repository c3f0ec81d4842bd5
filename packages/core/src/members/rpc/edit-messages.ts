import { ERRORS, NewAliasVersion, parseJSON, quote } from '@ipfs-cluster/api'
import type { ErrorCode, PeerId } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { msgpack } from '../../state/codec/index.ts'

/** An admitted edit on its way to the coordinator of its alias. */
export interface ForwardedEdit {
  /** The full name of the alias. */
  readonly alias: string
  /** `replace` for a tree that the client has edited. */
  readonly action: 'put' | 'move' | 'remove' | 'replace' | 'merge'
  /** The path to edit. Empty for `replace`, and for a merge into the root. */
  readonly path: string
  /** The settings of the new version. `target` is the CID to put, to merge or to replace the tree with, or the path to move. */
  readonly version: NewAliasVersion
  /** The peers that store the new content. */
  readonly allocations: PeerId[]
  /** The user who made the edit. Empty for an operator. */
  readonly author: string
}

/** The root of the new version with a warning, or an error. */
export interface EditReply {
  readonly cid?: CID | undefined
  readonly code?: ErrorCode | undefined
  readonly message: string
}

const { absentable, cid, field, list, optional, peerId, struct, text } = msgpack

/** @throws RangeError from `read` for any other text */
function oneOf<T extends string>(choices: readonly T[]): msgpack.MsgpackCodec<T> {
  return {
    zero: () => choices[0] as T,
    isEmpty: () => false,
    write: (writer, value) => text.write(writer, value),
    read(reader) {
      const value = text.read(reader)
      const choice = choices.find((each) => each === value)
      if (choice === undefined) throw new RangeError(`unknown value ${quote(value)}`)
      return choice
    }
  }
}

const versionJson: msgpack.MsgpackCodec<NewAliasVersion> = {
  zero: () => NewAliasVersion.zero(),
  isEmpty: () => false,
  write: (writer, version) => text.write(writer, NewAliasVersion.toText(version)),
  read: (reader) => NewAliasVersion.fromJSON(parseJSON(text.read(reader)))
}

/** Decodes an unknown code as `ERR_RPC_REMOTE`, so that an error of a newer version keeps its message. */
const errorCode: msgpack.MsgpackCodec<ErrorCode> = {
  ...oneOf(Object.keys(ERRORS) as ErrorCode[]),
  read(reader) {
    const code = text.read(reader)
    return Object.hasOwn(ERRORS, code) ? (code as ErrorCode) : 'ERR_RPC_REMOTE'
  }
}

export const forwardedEditMsgpack: msgpack.MsgpackCodec<ForwardedEdit> = struct<ForwardedEdit>({
  alias: field('n', text),
  action: field('a', oneOf(['put', 'move', 'remove', 'replace', 'merge'])),
  path: optional('p', text),
  version: field('v', versionJson),
  allocations: optional('h', list(peerId)),
  author: optional('u', text)
})

export const editReplyMsgpack: msgpack.MsgpackCodec<EditReply> = struct<EditReply>({
  cid: optional('c', absentable(cid)),
  code: optional('e', absentable(errorCode)),
  message: optional('m', text)
})
