import { readFileSync } from 'node:fs'
import { describe, expect, it } from '@jest/globals'
import * as api from '../../src/index.ts'
import type { JsonValue } from '../../src/index.ts'

/** Decodes and encodes a document. */
type RoundTrip = (value: JsonValue) => JsonValue

const TYPES: Readonly<Record<string, RoundTrip>> = {
  AddedOutput: (value) => api.AddedOutput.toJSON(api.AddedOutput.fromJSON(value)),
  Alert: (value) => api.Alert.toJSON(api.Alert.fromJSON(value)),
  Bandwidth: (value) => api.BandwidthByProtocol.toJSON(api.BandwidthByProtocol.fromJSON(value)),
  ConnectGraph: (value) => api.ConnectGraph.toJSON(api.ConnectGraph.fromJSON(value)),
  ErrorBody: (value) => api.ErrorBody.toJSON(api.ErrorBody.fromJSON(value)),
  GlobalPinInfo: (value) => api.GlobalPinInfo.toJSON(api.GlobalPinInfo.fromJSON(value)),
  GlobalRepoGc: (value) => api.GlobalRepoGc.toJSON(api.GlobalRepoGc.fromJSON(value)),
  Id: (value) => api.Id.toJSON(api.Id.fromJSON(value)),
  Metric: (value) => api.Metric.toJSON(api.Metric.fromJSON(value)),
  Pin: (value) => api.Pin.toJSON(api.Pin.fromJSON(value)),
  Version: (value) => api.Version.toJSON(api.Version.fromJSON(value))
}

/** The streams among them, whose lines have a writer of their own. */
const LINES: Readonly<Record<string, (value: JsonValue) => string>> = {
  AddedOutput: (value) => api.AddedOutput.toLine(api.AddedOutput.fromJSON(value)),
  GlobalPinInfo: (value) => api.GlobalPinInfo.toLine(api.GlobalPinInfo.fromJSON(value)),
  Id: (value) => api.Id.toLine(api.Id.fromJSON(value)),
  Pin: (value) => api.Pin.toLine(api.Pin.fromJSON(value))
}

const bodies = readFileSync(new URL('../fixtures/rest-bodies.tsv', import.meta.url), 'utf8')
  .trim()
  .split('\n')
  .map((line) => line.split('\t') as [type: string, text: string])

function roundTrip(type: string, value: JsonValue): JsonValue {
  const convert = TYPES[type]
  if (convert === undefined) throw new Error(`no type ${type}`)
  return convert(value)
}

describe('bodies of the Go release', () => {
  it('survive a round trip to the byte', () => {
    for (const [type, text] of bodies) {
      const value = api.parseJSON(text)
      const back = type.endsWith('[]')
        ? (value as JsonValue[]).map((item) => roundTrip(type.slice(0, -2), item))
        : roundTrip(type, value)
      expect(api.stringify(back)).toBe(text)
    }
    expect(new Set(bodies.map(([type]) => type.replace('[]', '')))).toEqual(new Set(Object.keys(TYPES)))
  })

  it('are encoded as the same text in lines', () => {
    for (const [type, text] of bodies) expect(LINES[type]?.(api.parseJSON(text)) ?? `${text}\n`).toBe(`${text}\n`)
  })
})

describe('reading JSON as Go does', () => {
  it('decodes null and absent members to zero values', () => {
    expect(api.Pin.fromJSON(null)).toEqual(api.Pin.fromJSON({}))
    const pin = api.Pin.fromJSON({ name: null, expire_at: null, cid: null, allocations: null, max_depth: null })
    expect(pin).toEqual({
      ...api.defaultPinOptions(),
      cid: api.UNDEFINED_CID,
      type: 'bad-type',
      allocations: null,
      maxDepth: 0,
      reference: null,
      timestamp: api.Time.ZERO
    })
    expect(api.Pin.toJSON(pin)['cid']).toBeNull()
  })

  it('matches keys in any case and ignores unknown ones', () => {
    expect(api.Metric.fromJSON({ NAME: 'ping', Valid: true, surprise: [1] })).toMatchObject({
      name: 'ping',
      valid: true
    })
  })

  it.each([
    ['', 'bad-type', 'recursive', 'recursive'],
    ['meta-pin', 'meta-pin', 'direct', 'direct'],
    ['nonsense', 'bad-type', 'nonsense', 'recursive']
  ])('reads type %j as %s and mode %j as %s', (type, expectedType, mode, expectedMode) => {
    expect(api.Pin.fromJSON({ type: type === '' ? null : type, mode })).toMatchObject({
      type: expectedType,
      mode: expectedMode
    })
  })

  it.each<[JsonValue, string]>([
    [[], 'the document must be an object, not a list'],
    [{ name: 1 }, 'name must be text, not a value of type number'],
    [{ max_depth: 1.5 }, 'max_depth must be an integer'],
    [{ max_depth: '1' }, 'max_depth must be an integer'],
    [{ shard_size: -1 }, 'shard_size must be a non-negative integer'],
    [{ allocations: {} }, 'allocations must be a list'],
    [{ allocations: ['12D3'] }, 'allocations[0]: failed to parse peer ID'],
    [{ metadata: { a: 1 } }, 'metadata.a must be text'],
    [{ cid: 'abc' }, 'cid: invalid cid: selected encoding not supported'],
    [{ expire_at: 'soon' }, 'expire_at: parsing time "soon"'],
    [{ origins: ['tcp/1'] }, 'origins[0]: failed to parse multiaddr "tcp/1": must begin with /']
  ])('reports the location of the error in %j', (value, message) => {
    const error = expect.objectContaining({ code: 'ERR_BAD_JSON', message: expect.stringContaining(message) })
    expect(() => api.Pin.fromJSON(value)).toThrow(error)
  })

  it('treats __proto__ like any other key', () => {
    const pin = api.Pin.fromJSON(api.parseJSON('{"metadata":{"__proto__":"x"}}'))
    expect(api.stringify(api.Pin.toJSON(pin)['metadata'] ?? null)).toBe('{"__proto__":"x"}')
  })

  it('sorts the keys of maps by their bytes', () => {
    const metadata = { '\u{1f600}': '', '\uffff': '', b: '', '10': '', '9': '', a: '' }
    const pin = { ...api.emptyPin(api.UNDEFINED_CID), metadata }
    const sorted = '"metadata":{"10":"","9":"","a":"","b":"","\uffff":"","\u{1f600}":""}'
    expect(api.Pin.toLine(pin)).toContain(sorted)
    expect(api.stringify(api.Pin.toJSON(pin))).toContain(sorted)
  })
})
