import type { JsonObject } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import { readSection } from '../src/schema/read.ts'
import { writeSection } from '../src/schema/write.ts'
import { accessSection } from '../src/sections/access.ts'

const RULE = { claims: { sub: 'repo:acme/site:*' }, user: 'deploy' }
const ISSUER = { issuer: 'https://id.example.org', audience: 'cluster', rules: [RULE] }

const read = (...oidc: JsonObject[]) => readSection(accessSection, { oidc })

it('keeps the issuers when it rewrites the section', () => {
  const personal = { claims: { groups: 'staff' }, user_claim: 'name', max_bytes: '1GiB', lifetime: '5m' }
  const config = read({ ...ISSUER, rules: [RULE, personal] })
  expect(config.oidc[0]?.rules[1]).toMatchObject({ role: 'user', maxBytes: 2 ** 30, lifetime: 300_000 })
  expect(readSection(accessSection, writeSection(accessSection, config))).toEqual(config)
})

it.each<[JsonObject, string]>([
  [{ claims: null }, 'issuer 1: rule 1: the rule would match every account'],
  [{ claims: { aud: 'cluster' } }, 'every account'],
  [{ claims: { sub: '*' } }, 'is invalid'],
  [{ claims: { sub: '*a*' } }, 'is invalid'],
  [{ claims: { email: 'ann@example.org' } }, 'needs a condition on "sub"'],
  [{ user_claim: 'name' }, 'either user or user_claim'],
  [{ max_bytes: '1GB' }, 'requires user_claim'],
  [{ scopes: 'read-only' }, 'unknown key "scopes"'],
  [{ role: 'root' }, 'use one of'],
  [{ lifetime: '13h' }, '"12h"']
])('rejects a rule with %j', (change, message) => {
  expect(() => read({ ...ISSUER, rules: [{ ...RULE, ...change }] })).toThrow(message)
})

it.each<[JsonObject, string]>([
  [{ issuer: 'http://id.example.org' }, 'HTTPS'],
  [{ audience: '' }, 'set audience'],
  [{ rules: [] }, 'at least one rule'],
  [{ jwks: { keys: [{ kty: 'oct', k: 'secret' }] } }, 'public keys'],
  [{}, 'twice']
])('rejects a second issuer with %j', (change, message) => {
  expect(() => read(ISSUER, { ...ISSUER, ...change })).toThrow(message)
})
