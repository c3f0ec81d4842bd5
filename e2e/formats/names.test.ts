import { hash } from 'node:crypto'
import { unknownFieldsOf } from '@ipfs-cluster/api'
import { describe, expect, it } from '@jest/globals'
import { parseInvitation } from '../../packages/core/src/members/trust/invitation-token.ts'
import { factsOf, frozenReleases, readFrozen } from './frozen.ts'
import { RECORD_KINDS, storedNames } from './stored-names.ts'

/** These are maps, or, as the rules of a policy, must not be kept without being understood. */
const CLOSED = new Set(['metadata', 'policy'])

function withLaterFields(json: unknown): unknown {
  if (Array.isArray(json)) return json.map(withLaterFields)
  if (typeof json !== 'object' || json === null) return json
  const members = Object.entries(json).map(([key, value]) => [key, CLOSED.has(key) ? value : withLaterFields(value)])
  return { ...Object.fromEntries(members), later: { list: [1, 'two'] } }
}

describe.each(frozenReleases())('what %s has stored', (release) => {
  const records = readFrozen(release, 'records.tsv')
    .trimEnd()
    .split('\n')
    .map((line) => {
      const [key = '', text = ''] = line.split('\t')
      return { key, text, kind: RECORD_KINDS.find((each) => each.idOf(key) !== undefined) }
    })

  it('keeps its names and types', () => {
    const current = new Set(storedNames())
    const frozen = readFrozen(release, 'names.txt').trimEnd().split('\n')
    expect(frozen.filter((name) => !current.has(name))).toEqual([])
  })

  it('has only records that are valid, and are understood completely', () => {
    for (const { key, text, kind } of records) {
      const value = kind?.decode(key, Buffer.from(text))
      expect([key, value && unknownFieldsOf(value)]).toEqual([key, {}])
      expect(kind?.codec.toJSON(value)).toMatchObject(JSON.parse(text) as Record<string, unknown>)
    }
  })

  it('keeps the fields that a newer version adds to a record, at any depth', () => {
    for (const { key, text, kind } of records) {
      const later = withLaterFields(JSON.parse(text))
      expect([key, JSON.parse(kind!.codec.toText(kind!.codec.fromJSON(later)))]).toEqual([key, later])
    }
  })

  it('has an invitation that is read, unless it has a flag of a newer version', () => {
    const { invitation, secret } = factsOf(release, 'crdt')
    const token = parseInvitation(invitation)
    expect(Buffer.from(token.secret).toString('hex')).toBe(secret)
    expect(token).toMatchObject({ isFollower: false, isPrivate: false, peer: expect.stringMatching(/^12D3/) })
    expect(token.addresses[0]).toBe('/dns4/peer.example/tcp/9096')

    const body = Buffer.from(invitation.slice('icj_'.length), 'base64url').subarray(4)
    body[0] = 0x80
    const newer = Buffer.concat([hash('sha256', body, 'buffer').subarray(0, 4), body]).toString('base64url')
    expect(() => parseInvitation(`icj_${newer}`)).toThrow(/needs a newer version than 1\.1\.6\+ts\./)
  })
})
