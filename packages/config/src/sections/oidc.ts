import { isSecureUrl, ROLES, SCOPES } from '@ipfs-cluster/api'
import type { JsonValue, Role, Scope } from '@ipfs-cluster/api'
import { isList, isObject } from '../schema/go-type.ts'
import { byteSize, choice, list, map, optionalDuration, text } from '../schema/kinds.ts'
import { objectList } from '../schema/object-list.ts'
import { option } from '../schema/option.ts'
import { anything } from '../settings.ts'

/** An entry of `access.oidc`. */
export type OidcIssuerConfig = ReturnType<typeof oidcIssuers.read>[number]

/** A rule that maps the claims of a JWT to a user. */
export type OidcRuleConfig = OidcIssuerConfig['rules'][number]

const MAX_LIFETIME = 12 * 3_600_000

/** Claims that any customer of a shared issuer can obtain. */
const COMMON_CLAIMS = ['iss', 'aud', 'azp', 'email_verified']

/** Microsoft Entra ID URLs that serve metadata, but are never the issuer of a token. */
const ENTRA_ALIAS = /^https:\/\/login\.microsoftonline\.com\/(common|organizations|consumers)\b/

const rules = objectList({
  key: 'rule',
  options: {
    claims: option(map, { default: null, check: conditionProblem, doc: 'Required values of claims.' }),
    user: option(text, { default: '', written: 'filled', doc: 'Existing user that matching identities act as.' }),
    user_claim: option(text, { default: '', written: 'filled', doc: 'Claim that names a new personal account.' }),
    role: option<Role>(choice(ROLES, `use one of ${ROLES.join(', ')}`), { default: 'user', doc: 'Role of the user.' }),
    scope: option<Scope>(choice(SCOPES, `use one of ${SCOPES.join(', ')}`), {
      default: 'full',
      doc: 'Scope of the token.'
    }),
    lifetime: option(optionalDuration, {
      default: undefined,
      written: 'filled',
      check: (value = MAX_LIFETIME) =>
        value >= 1000 && value <= MAX_LIFETIME ? undefined : 'set lifetime to between "1s" and "12h"',
      doc: 'Lifetime of the token.'
    }),
    max_bytes: option(byteSize, { default: 0, written: 'changed', doc: 'Quota of a new personal account.' })
  },
  checks: [
    {
      key: 'user',
      failure({ claims, user, userClaim, maxBytes }) {
        if ((user === '') === (userClaim === '')) return 'set either user or user_claim'
        if (user === '') return undefined
        if (maxBytes > 0)
          return 'max_bytes requires user_claim. Set this quota with "ipfs-cluster-ctl user set --max-bytes SIZE USER"'
        return claims?.sub === undefined
          ? 'a rule with user needs a condition on "sub", because people can often edit their other claims'
          : undefined
      }
    }
  ]
})

/** The value of `access.oidc`. */
export const oidcIssuers = objectList({
  key: 'issuer',
  options: {
    issuer: option(text, {
      default: '',
      check: issuerProblem,
      doc: 'The claim `iss`.'
    }),
    audience: option(text, { default: '', written: 'filled', doc: 'The claim `aud` in the JWTs of workloads.' }),
    client_id: option(text, { default: '', written: 'filled', doc: 'ID of the client for people.' }),
    client_secret: option(text, { default: '', written: 'filled', hidden: true, doc: 'Secret of that client.' }),
    device_client_id: option(text, {
      default: '',
      written: 'filled',
      doc: 'ID of a separate client for the device flow.'
    }),
    device_client_secret: option(text, { default: '', written: 'filled', hidden: true, doc: 'Secret of that client.' }),
    scopes: option(list, {
      default: ['openid', 'profile', 'email'],
      written: 'changed',
      check: (scopes) => (scopes.includes('openid') ? undefined : 'add "openid" to scopes'),
      doc: 'OAuth scopes that a login requests.'
    }),
    jwks: option(anything, {
      default: null,
      written: 'filled',
      check: (json) => (json === null || isPublicKeySet(json) ? undefined : 'set jwks to a JWK Set of public keys'),
      doc: 'Keys of an issuer that the peer cannot fetch them from.'
    }),
    rules: option(rules, {
      default: [],
      failure: (reason) => reason,
      check: ({ length }) => (length > 0 ? undefined : 'add at least one rule'),
      doc: 'The first matching rule applies.'
    })
  },
  checks: [
    {
      key: 'audience',
      failure: ({ audience, clientId }) => (audience || clientId ? undefined : 'set audience, client_id or both')
    },
    {
      key: 'client_id',
      failure({ clientId, clientSecret, deviceClientId, deviceClientSecret }) {
        if (deviceClientSecret && !deviceClientId) return 'device_client_secret requires device_client_id'
        return (clientSecret || deviceClientId) && !clientId
          ? 'client_secret and device_client_id require client_id'
          : undefined
      }
    }
  ]
})

function issuerProblem(url: string): string | undefined {
  if (!isSecureUrl(url)) return 'set issuer to an HTTPS URL'
  if (/\/\.well-known\/|[?#]/.test(url)) return 'set issuer to the claim "iss", without /.well-known/ or a query'
  return ENTRA_ALIAS.test(url)
    ? 'Microsoft Entra ID issues tokens for one tenant. Set issuer to https://login.microsoftonline.com/TENANT_ID/v2.0'
    : undefined
}

function conditionProblem(claims: Readonly<Record<string, string>> | null): string | undefined {
  const conditions = Object.entries(claims ?? {})
  if (conditions.every(([claim]) => COMMON_CLAIMS.includes(claim))) {
    return 'the rule would match every account of the issuer. Add a condition to claims, such as "sub" or "groups"'
  }
  const invalid = conditions.find(([, pattern]) => /^\*?$|\*.*\*/s.test(pattern))
  return invalid && `the condition on "${invalid[0]}" is invalid. Use text with at most one "*"`
}

function isPublicKeySet(json: JsonValue): boolean {
  const keys = isObject(json) ? (json.keys ?? null) : null
  return isList(keys) && keys.length > 0 && keys.every((key) => isObject(key) && !('d' in key || 'k' in key))
}
