import { inspect } from 'node:util'
import type { JsonObject } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import { overrideFromEnv } from '../src/env.ts'
import { settingsOf } from '../src/origins.ts'
import { readSection } from '../src/schema/read.ts'
import { writeSection } from '../src/schema/write.ts'
import { accessSection } from '../src/sections/access.ts'
import { defaultServiceConfig, displayServiceConfig, formatServiceConfig } from '../src/service-config.ts'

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
  [{ issuer: 'https://id.example.org/.well-known/openid-configuration' }, 'without /.well-known/'],
  [{ issuer: 'https://login.microsoftonline.com/common/v2.0' }, 'TENANT_ID'],
  [{ client_secret: 'a' }, 'require client_id'],
  [{ client_id: 'a', device_client_secret: 'a' }, 'requires device_client_id'],
  [{}, 'twice']
])('rejects a second issuer with %j', (change, message) => {
  expect(() => read(ISSUER, { ...ISSUER, ...change })).toThrow(message)
})

const SECRET = 's3cr3t'
const CLIENTS = {
  ...ISSUER,
  client_id: 'a',
  client_secret: SECRET,
  device_client_id: 'b',
  device_client_secret: SECRET
}

it('stores client secrets, and shows them only on request', () => {
  const config = { ...defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb' }), access: read(CLIENTS) }
  const settings = (withSecrets: boolean): string =>
    JSON.stringify([...settingsOf(config, { document: { name: '', text: '{}' }, env: {}, withSecrets })])
  for (const text of [formatServiceConfig(config), settings(true)]) expect(text).toContain(SECRET)
  for (const text of [displayServiceConfig(config), settings(false)]) {
    expect(text).toContain(ISSUER.issuer)
    expect(text).not.toContain(SECRET)
  }
})

it.each<[string, () => unknown]>([
  ['an invalid issuer', () => read({ client_secret: SECRET })],
  ['a misspelled key', () => read({ clientSecret: SECRET })],
  ['a repeated issuer', () => read(CLIENTS, CLIENTS)],
  [
    'malformed JSON',
    () => overrideFromEnv(accessSection, read(), { CLUSTER_ACCESS_OIDC: `[{"client_secret":${SECRET}}]` })
  ]
])('keeps a client secret out of the error for %s', async (_name, fail) => {
  const error = await Promise.resolve()
    .then(fail)
    .catch((caught: unknown) => caught)
  expect(error).toBeInstanceOf(Error)
  expect(inspect(error)).not.toContain(SECRET)
})
