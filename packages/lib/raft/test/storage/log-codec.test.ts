import { readVector } from '@ipfs-cluster/testing/core/vectors'
import { describe, expect, it } from '@jest/globals'
import * as msgpack from '@ipfs-cluster/gorpc/msgpack'
import type { Entry, Request } from '../../src/core/types.ts'
import { decodeConfiguration, decodeEntry, encodeConfiguration, encodeEntry } from '../../src/storage/log-codec.ts'
import { decodeRequest, encodePeers, encodeRequest } from '../../src/messages.ts'

interface Vector {
  name: string
  hex: string
  json_value: unknown
}

/** The value that a Go decoder reads from the bytes. */
interface Decoded {
  accepted: boolean
  reencoded_hex?: string
  value?: string
}

interface AcceptanceVector extends Vector {
  go_type?: string
  extra?: { bolt_go_msgpack_v0_5_5: Decoded; wire_go_msgpack_v2: Decoded }
}

const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const stored = await readVector<Vector[]>('raft_storage.json')
const forms = await readVector<AcceptanceVector[]>('raft_decode_acceptance.json')
const ofType = (type: string | undefined): AcceptanceVector[] => forms.filter(({ go_type }) => go_type === type)

describe('entries stored by a Go peer', () => {
  const named = (name: string): Vector[] => stored.filter((vector) => vector.name.startsWith(name))

  it.each(named('configuration'))('is read and written: $name', ({ hex, json_value }) => {
    const configuration = decodeConfiguration(Buffer.from(hex, 'hex'))
    const { Servers } = json_value as { Servers: { ID: string }[] }
    expect(configuration).toEqual({ voters: Servers.map(({ ID }) => ID), learners: [] })
    expect(hexOf(encodeConfiguration(configuration))).toBe(hex)
  })

  it.each(named('legacy-peers'))('is written: $name', ({ hex, json_value }) => {
    expect(hexOf(encodePeers(json_value as string[]))).toBe(hex)
  })

  it.each(named('bolt-logs'))('is read: $name', ({ hex, json_value }) => {
    const { Index, Term, Type, Data } = json_value as { Index: number; Term: number; Type: number; Data: string | null }
    const entry = decodeEntry(Buffer.from(hex, 'hex'))
    const data = Buffer.from(Data ?? '', 'base64')
    expect({ ...entry, data: hexOf(entry.data) }).toMatchObject({
      index: Index,
      term: Term,
      type: Type,
      data: hexOf(data)
    })
    expect(decodeEntry(encodeEntry(entry))).toEqual(entry)
  })
})

describe('compatibility with Go peers', () => {
  /** Times in other formats are ignored, as they are not used. */
  const withoutTime = (hex: string): Entry => {
    const { appendedAt: _, ...entry } = decodeEntry(Buffer.from(hex, 'hex'))
    return entry
  }

  it.each(ofType('raft.Log'))('is understood in a log entry: $name', ({ hex, extra }) => {
    const accepted = [extra?.wire_go_msgpack_v2, extra?.bolt_go_msgpack_v0_5_5].find((form) => form?.accepted)
    expect(withoutTime(hex)).toEqual(withoutTime(accepted?.reencoded_hex ?? ''))
  })

  it.each(ofType('raft.RequestVoteRequest'))('is understood in a request, up to its version: $name', ({ hex }) => {
    expect(() => decodeRequest(1, Buffer.from(hex, 'hex'))).toThrow('not supported with current protocol version: 0')
  })

  it.each(ofType('string'))('is decoded before a response: $name', ({ hex, extra }) => {
    const value = msgpack.decodeMsgpack(msgpack.text, Buffer.from(hex, 'hex'))
    expect(value).toBe(extra?.wire_go_msgpack_v2.value)
  })
})

it.each(ofType(undefined))('numbers have the bytes that Go gives them: $name', ({ hex, json_value }) => {
  const snapshot = { last: { index: 0, term: 0 }, configuration: { voters: [], learners: [] }, configurationIndex: 0 }
  const request: Request = { type: 'snapshot', term: json_value as number, snapshot }
  const numbers = (text: string): string[] => /a453697a65(.*)af536e.*a45465726d(.*)$/.exec(text)?.slice(1) ?? []
  expect(numbers(hexOf(encodeRequest('a', request, json_value as number)))).toEqual(numbers(hex))
})
