import { readFileSync } from 'node:fs'
import { Pin } from '@ipfs-cluster/api'
import type { JsonValue } from '@ipfs-cluster/api'
import { describe, expect, it } from '@jest/globals'
import { Crc64 } from '../../../../lib/raft/src/storage/crc64.ts'
import { decodeLogOp, encodeLogOp } from '../../../src/consensus/raft/log-op.ts'
import { decodeStatePins, encodeStatePins } from '../../../src/consensus/raft/state-file.ts'
import { decodePin, pinKeyToCid } from '../../../src/state/codec/index.ts'

interface Vector<T> {
  name: string
  json_value: T
  hex?: string
  extra?: { leaks?: boolean }
}

function vectors<T>(name: string): Vector<T>[] {
  return JSON.parse(readFileSync(new URL(`../../fixtures/wire/${name}.json`, import.meta.url), 'utf8')) as Vector<T>[]
}

const ops = vectors<{ pin: JsonValue; type: number }>('raft_logop').filter(
  ({ name }) => !name.startsWith('decode-error')
)

describe('commands of the log', () => {
  it.each(ops)('decodes commands of Go peers and its own: $name', ({ json_value, hex = '' }) => {
    const op = decodeLogOp(Buffer.from(hex, 'hex'))
    expect(op?.type).toBe(json_value.type === 1 ? 'pin' : 'unpin')
    expect(op && Pin.toJSON(op.pin)).toEqual(Pin.toJSON(Pin.fromJSON(json_value.pin)))
    expect(op && decodeLogOp(encodeLogOp(op))).toEqual(op)
  })

  it('encodes every member, so that a Go peer keeps nothing of the previous command', () => {
    const last = vectors<JsonValue>('raft_logop_reuse').findLast(({ extra }) => extra?.leaks === false)
    const pin = Pin.fromJSON(last?.json_value ?? null)
    // Nil means a depth of 0. The leading nil pin clears the metadata, which Go would merge.
    const expected = last?.hex?.replace('a16400', 'a164c0').replace(/^82/, '83a163c0')
    expect(Buffer.from(encodeLogOp({ type: 'pin', pin })).toString('hex')).toBe(expected)
  })
})

describe('the state in a snapshot', () => {
  const marshalled = vectors<JsonValue[] | JsonValue>('dsstate_marshal').filter(({ hex }) => hex !== undefined)

  it.each(marshalled)('reads what Go wrote: $name', async ({ json_value, hex = '' }) => {
    const bytes = Buffer.from(hex, 'hex')
    async function* pieces(): AsyncGenerator<Uint8Array> {
      for (let i = 0; i < bytes.length; i += 7) yield bytes.subarray(i, i + 7)
    }
    const pins = (await Array.fromAsync(decodeStatePins(pieces()))).flat()
    const found = pins.map(({ key, value }) => decodePin(value, pinKeyToCid(key)))
    const expected = [json_value].flat().map((pin) => Pin.fromJSON(pin))
    const nameOf = ({ cid, name }: Pin): string => `${cid.toString()} ${name}`
    expect(found.map(nameOf).sort()).toEqual(expected.map(nameOf).sort())
    expect(Buffer.from(encodeStatePins(pins)).toString('hex')).toBe(hex)
  })
})

it('computes the checksum of Go snapshots', () => {
  const { files_base64: files } = JSON.parse(
    readFileSync(new URL('../../fixtures/wire/raft_snapshot_files.json', import.meta.url), 'utf8')
  ) as { files_base64: Record<string, string> }
  const find = (end: string): Buffer =>
    Buffer.from(Object.entries(files).find(([name]) => name.endsWith(end))?.[1] ?? '', 'base64')
  const state = find('state.bin')
  const crc = new Crc64()
  crc.update(state.subarray(0, 50))
  crc.update(state.subarray(50))
  expect(crc.digest().toString('base64')).toBe((JSON.parse(find('meta.json').toString()) as { CRC: string }).CRC)
})
