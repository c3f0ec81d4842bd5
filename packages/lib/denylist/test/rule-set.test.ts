import { hash } from 'node:crypto'
import { digestByCode } from '@ipfs-cluster/dag'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { bases } from 'multiformats/basics'
import { CID } from 'multiformats/cid'
import { create as createDigest } from 'multiformats/hashes/digest'
import { formatRule } from '../src/index.ts'
import { RankTable } from '../src/rank-table.ts'
import { RuleSet } from '../src/rule-set.ts'
import { normalizePath, rootOfCid, rootOfMultihash, rootOfName } from '../src/subject.ts'

const DIGEST = createDigest(0x12, hash('sha256', 'denied', 'buffer'))
const V0 = CID.createV0(DIGEST).toString()
const V1 = CID.createV1(0x70, DIGEST).toString()
const RAW = CID.createV1(0x55, DIGEST).toString()
const KEY = CID.createV1(0x72, createDigest(0, Buffer.concat([Buffer.of(8, 1, 18, 32), DIGEST.digest])))
const KEY32 = KEY.toString()
const KEY36 = KEY.toString(bases.base36)
const PEER_ID = bases.base58btc.baseEncode(KEY.multihash.bytes)

const legacy = (text: string): string => `//${hash('sha256', text)}`
const modern = (text: string, code = 0x12): string =>
  `//${bases.base58btc.baseEncode(createDigest(code, digestByCode(code, Buffer.from(text))!).bytes)}`

function rulesOf(text: string): RuleSet {
  const rules = new RuleSet()
  for (const line of text.split('\n')) expect(rules.add(line)).toBeUndefined()
  return rules
}

/** @param subject - `CID/PATH` or `@NAME/PATH` */
function denies(rules: RuleSet, subject: string): boolean {
  const [first = '', ...segments] = subject.split('/')
  const root = first.startsWith('@') ? rootOfName(first.slice(1)) : rootOfCid(CID.parse(first))
  return rules.match(root, normalizePath(segments.join('/'))) === 'deny'
}

it.each<[string, string, string[], string[]]>([
  ['a CID by its multihash', `/ipfs/${V0}`, [V0, V1, RAW, `${V1}/`], [`${V0}/a`, `@${V0}`, 'bafkqaaa']],
  ['a bare multihash', `/ipfs/${PEER_ID}`, [KEY32], [V0]],
  ['a path', `/ipfs/${V1}/a/b/`, [`${V0}/a/b`, `${V0}//a/./x/../b/`], [V0, `${V0}/a`, `${V0}/a/b/c`, `${V0}/A/b`]],
  ['an encoded path', `/ipfs/${V1}/%C4%81%20b%2A`, [`${V0}/ā b*`], [`${V0}/ā bc`, `${V0}/ȁ b*`]],
  ['all paths', `/ipfs/${V1}/*`, [V0, `${V0}/a/b`], ['bafkqaaa/a']],
  ['a prefix', `/ipfs/${V1}/ab/*`, [`${V0}/ab`, `${V0}/abc`, `${V0}/ab/c`], [V0, `${V0}/a`]],
  ['hidden files', `/ipfs/${V1}/.*`, [`${V0}/.git`], [V0, `${V0}/git`]],
  ['a domain', '/ipns/my-site.example', ['@My-Site.example.', '@my--site-example'], ['@my.site.example']],
  ['a path of a domain', '/ipns/a.example/x*', ['@a.example/xy'], ['@a.example', '@b.example/x']],
  ['a key', `/ipns/${KEY36}`, [`@${KEY32}`, `@${PEER_ID}`], [KEY32]],
  ['a hashed CID', modern(V0), [V0, RAW], [`${V0}/a`]],
  ['a hashed path with BLAKE3', modern(`${V0}/a`, 0x1e), [`${V1}/a/`], [V0, `${V0}/ab`]],
  ['hashed names', `${modern('/ipns/a.example')}\n${modern(PEER_ID)}`, ['@a.example', `@${KEY36}`], ['@b.example']],
  ['a legacy hash', legacy(`${V1}/`).toUpperCase(), [V0, V1], [RAW, `${V1}/a`]],
  ['a legacy path', legacy(`${V1}/a`), [`${V0}/a`], [V0]],
  ['legacy names', `${legacy('a.example/')}\n${legacy(`${KEY32}/`)}`, ['@a.example', `@${PEER_ID}`], ['@b.example']],
  ['a negation in another form', `${modern(V0)}\n!${legacy(`${V1}/`)}`, [RAW], [V1]],
  ['hints and comments', `\uFEFF# /ipfs/${V0}\n\n /ipfs/${V0}/a status:451\r`, [`${V0}/a`], [V0]],
  ['an exported rule', formatRule(CID.parse(RAW), { hashed: true }), [V0], ['bafkqaaa']]
])('matches %s', (_name, text, denied, allowed) => {
  const rules = rulesOf(text)
  expect([...denied, ...allowed].filter((subject) => denies(rules, subject))).toEqual(denied)
})

it.each(['base16', 'base32upper', 'base36', 'base58btc', 'base64url'] as const)('reads a CID in %s', (base) => {
  expect(denies(rulesOf(`/ipfs/${bases[base].encode(CID.parse(V1).bytes)}`), V0)).toBe(true)
})

it('matches a legacy hash without the codec, which a requester could change', () => {
  expect(rulesOf(legacy(`${V1}/`)).match(rootOfMultihash(DIGEST.bytes), '')).toBe('deny')
})

it.each([V0, '!', '/ipfs/', `/ipfs/${V1.slice(0, -8)}`, `/ipfs/${V0}/%zz`, '//abcd', `//${PEER_ID}`, '/a/*'])(
  'rejects the line %s',
  (line) => expect(new RuleSet().add(line)).toBeDefined()
)

it('applies the last matching rule', async () => {
  const path = fc.stringMatching(/^[ab]{0,3}$/)
  const rule = fc.record({ sign: fc.constantFrom('', '!'), path, star: fc.constantFrom('', '*') })
  await fc.assert(
    fc.property(fc.array(rule), path, (list, wanted) => {
      const rules = rulesOf(list.map((each) => `${each.sign}/ipfs/${V1}/${each.path}${each.star}`).join('\n'))
      const last = list.findLast((each) => (each.star === '' ? wanted === each.path : wanted.startsWith(each.path)))
      return denies(rules, `${V0}/${wanted}`) === (last?.sign === '')
    })
  )
})

it('keeps the newest rank of each key while the table grows', () => {
  const table = new RankTable()
  for (let i = 0; i < 6000; i++) table.set(`key${i % 3000}`, i + 1)
  const ranks = Array.from({ length: 6000 }, (_, i) => table.get(`key${i}`))
  expect(ranks).toEqual(ranks.map((_, i) => (i < 3000 ? i + 3001 : 0)))
})
