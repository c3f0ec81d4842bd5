import { describe, expect, it } from '@jest/globals'
import type { ExitError } from '@ipfs-cluster/cli-kit'
import { Time } from '@ipfs-cluster/api'
import { readCid, readExpiry, readMetadata, readContentPath, readPath } from '../../src/arguments/parse.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'

describe('readPath', () => {
  it.each([
    [CID, `/ipfs/${CID}`],
    [`${CID}/a/b.txt`, `/ipfs/${CID}/a/b.txt`],
    [`/ipfs/${CID}/a//./b/../c/`, `/ipfs/${CID}/a/c/`],
    [`/ipld/${CID}`, `/ipld/${CID}`],
    ['/ipns/example.org/x', '/ipns/example.org/x']
  ])('%s: %s', (text, expected) => {
    expect(readPath(text)).toBe(expected)
  })

  it.each([
    ['', 'error : invalid path "/ipfs/": path does not have enough components'],
    ['notacid', 'error : invalid path "/ipfs/notacid": invalid cid: selected encoding not supported'],
    ['/foo/bar', 'error : invalid path "/ipfs//foo/bar": invalid cid: '],
    ['/ipns', 'error : invalid path "/ipfs//ipns": invalid cid: ']
  ])('rejects %j', (text, message) => {
    expect(() => readPath(text)).toThrow(message)
  })
})

function failureOf(read: () => unknown): string {
  try {
    read()
    return ''
  } catch (error) {
    const { message, hints } = error as ExitError
    return [message, ...hints].join('\nhint: ')
  }
}

describe('hints for invalid CIDs', () => {
  it.each([
    [CID.slice(1), 'Use a CID such as'],
    [CID.slice(0, -1), 'a CID that begins with Qm has 46 characters, but this CID has 45'],
    [`/ipfs/${CID}x/a/b`, 'a CID that begins with Qm has 46 characters, but this CID has 47']
  ])('%s', (text, hint) => {
    expect(failureOf(() => readPath(text))).toMatch(new RegExp(`^error : invalid path .*\nhint: ${hint}`))
  })

  it.each(['photos', 'photos/a.jpg', 'alice:photos@2'])('suggest an alias for %s', (text) => {
    expect(failureOf(() => readContentPath(text))).toContain(`\nhint: For an alias, write @${text}.`)
    expect(failureOf(() => readPath(text))).not.toContain('For an alias')
  })

  it('are used for every CID argument', () => {
    expect(failureOf(() => readCid('Qm', 'parsing cid'))).toMatch(
      /^error parsing cid: invalid cid: .*\nhint: a CID that begins/
    )
  })
})

describe('other arguments', () => {
  it('an expiry is relative to now', () => {
    const now = (): Time => Time.parse('2026-11-21T09:36:40.25Z')
    expect(readExpiry('1h30m', now).toUnixNanoseconds()).toBe(now().toUnixNanoseconds() + 5_400_000_000_000n)
    expect(readExpiry('-5m', now).toUnixNanoseconds()).toBe(now().toUnixNanoseconds() - 300_000_000_000n)
    expect(readExpiry('').isZero).toBe(true)
    expect(readExpiry('2d', now).toUnixNanoseconds()).toBe(now().toUnixNanoseconds() + 172_800_000_000_000n)
    expect(() => readExpiry('1y')).toThrow('error parsing expire-in: time: unknown unit "y" in duration "1y"')
  })

  it('metadata are split at the first equals sign', () => {
    expect(readMetadata(['a=b=c', '__proto__=x', 'e='])).toEqual(JSON.parse('{"a":"b=c","__proto__":"x","e":""}'))
    expect(() => readMetadata(['nokv'])).toThrow('error parsing metadata: metadata were not in the format key=value')
  })
})
