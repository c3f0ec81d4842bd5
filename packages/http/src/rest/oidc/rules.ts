import { ClusterError, quote } from '@ipfs-cluster/api'
import type { OidcRuleConfig } from '@ipfs-cluster/config'
import type { IdentityGrant } from '@ipfs-cluster/core'

/** Default lifetimes in milliseconds. Each job of a shared user gets a token, and the valid tokens are limited. */
const LIFETIMES = { personal: 12 * 3_600_000, shared: 3_600_000 }

/** The claims of a verified JWT. */
export interface Claims extends Readonly<Record<string, unknown>> {
  readonly iss: string
  readonly sub: string
}

/**
 * Applies the first rule that matches.
 *
 * @throws ClusterError `ERR_FORBIDDEN` if no rule matches
 */
export function grantFor(rules: readonly OidcRuleConfig[], claims: Claims): IdentityGrant {
  const rule = rules.find((each) => matches(each, claims))
  if (rule === undefined) {
    // Microsoft Entra ID replaces the groups with this reference if the person is in more than 200.
    const omitted = Object.hasOwn(Object(claims['_claim_names']) as object, 'groups')
      ? ' The provider omitted the groups, because there are too many.'
      : ''
    throw new ClusterError(
      'ERR_FORBIDDEN',
      `cannot log in: no rule in access.oidc matches the claims of ${quote(claims.sub)}.${omitted} Contact an administrator`
    )
  }
  const { user, userClaim, maxBytes, role, scope, lifetime = LIFETIMES[user === '' ? 'personal' : 'shared'] } = rule
  const account = user === '' ? { label: valuesOf(claims, userClaim)[0] ?? claims.sub, maxBytes } : { user }
  return { issuer: claims.iss, subject: claims.sub, account, role, scope, expiresIn: Math.floor(lifetime / 1000) }
}

function matches(rule: OidcRuleConfig, claims: Claims): boolean {
  const conditions = Object.entries(rule.claims ?? {})
  return (
    conditions.length > 0 &&
    conditions.every(([name, pattern]) => valuesOf(claims, name).some((value) => fits(value, pattern)))
  )
}

function valuesOf(claims: Claims, name: string): string[] {
  // Many providers let people enter any email address, so only a verified address counts.
  if (name === 'email' && !valuesOf(claims, 'email_verified').includes('true')) return []
  return [claims[name]]
    .flat()
    .filter((value) => ['string', 'number', 'boolean'].includes(typeof value))
    .map(String)
}

/** True if a value matches a pattern. A pattern contains at most one `*`, which matches any text. */
function fits(value: string, pattern: string): boolean {
  const star = pattern.indexOf('*')
  if (star < 0) return value === pattern
  return value.startsWith(pattern.slice(0, star)) && value.slice(star).endsWith(pattern.slice(star + 1))
}
