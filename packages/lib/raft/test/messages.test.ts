import { readFileSync } from 'node:fs'
import { expect, it } from '@jest/globals'
import * as msgpack from '@ipfs-cluster/gorpc/msgpack'
import type { Request } from '../src/core/types.ts'
import { decodeRequest, decodeResponse, encodeRequest, encodeResponse } from '../src/messages.ts'

interface Frame {
  name: string
  json_value: { request: { ID: string }; response: { ID: string } }
  extra: { request_hex: string; response_hex: string; client_error?: string }
}

const frames = JSON.parse(
  readFileSync(new URL('../../../core/test/fixtures/wire/raft_frames.json', import.meta.url), 'utf8')
) as Frame[]
const idOf = ({ ID }: { ID: string }): string => Buffer.from(ID, 'base64').toString()

/** The decoded value and the remaining bytes. */
function cut(bytes: Uint8Array): [Uint8Array, Uint8Array] {
  const reader = new msgpack.MsgpackReader(bytes)
  reader.skip()
  return [bytes.subarray(0, reader.offset), bytes.subarray(reader.offset)]
}

it.each(frames)('reads and writes the bytes of a Go peer: $name', ({ json_value, extra }) => {
  const sent = Buffer.from(extra.request_hex, 'hex')
  const [head, body] = cut(sent.subarray(1))
  const { from, request, size } = decodeRequest(sent[0] ?? -1, head)
  expect(from).toBe(idOf(json_value.request))
  expect(body).toHaveLength(size)
  expect(Buffer.concat([encodeRequest(from, request, size), body]).toString('hex')).toBe(extra.request_hex)

  const [error, answer] = cut(Buffer.from(extra.response_hex, 'hex'))
  const response = decodeResponse(request.type, answer)
  const written = encodeResponse(idOf(json_value.response), request.type, response, extra.client_error)
  expect(Buffer.from(written).toString('hex')).toBe(extra.response_hex)
  expect(msgpack.decodeMsgpack(msgpack.text, error)).toBe(extra.client_error ?? '')
})

it('rejects requests of other versions and types', () => {
  const request: Request = { type: 'preVote', term: 1, last: { index: 1, term: 1 } }
  const [type = 0, ...bytes] = encodeRequest('a', request)
  expect(() => decodeRequest(9, Uint8Array.from(bytes))).toThrow('unknown rpc type 9')
  const version = Buffer.from(bytes)
  version[version.indexOf('ProtocolVersion') + 15] = 4
  expect(() => decodeRequest(type, version)).toThrow('operation not supported with current protocol version: 4')
})
