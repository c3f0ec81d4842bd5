import {
  cidToText,
  CreatedToken,
  Creation,
  escapeControls,
  PinRequest,
  TokenInfo,
  UserInfo,
  WhoAmI
} from '@ipfs-cluster/api'
import type { Columns, Printer } from './printer.ts'
import { shortTime, sizeOf } from './text/humanize.ts'

const USER_COLUMNS: Columns = {
  NAME: 'id',
  ROLE: 'fixed',
  SIZE: 'fixed',
  PINS: 'fixed',
  FETCHING: 'optional',
  FAILED: 'optional',
  POLICY: 'optional-text',
  'OTHER POLICIES': 'wide',
  CREATED: 'wide',
  CREATOR: 'wide'
}
const CREATION_COLUMNS: Columns = { KIND: 'fixed', ID: 'id', CREATOR: 'text', DESCRIPTION: 'text' }
const TOKEN_COLUMNS: Columns = {
  ID: 'id',
  USER: 'text',
  SCOPE: 'fixed',
  STATUS: 'fixed',
  EXPIRES: 'optional',
  CREATED: 'wide',
  CREATOR: 'optional-text',
  LIMIT: 'wide',
  NAME: 'text'
}
const REQUEST_COLUMNS: Columns = {
  CID: 'id',
  ID: 'wide',
  USER: 'text',
  CREATED: 'wide',
  EXPIRES: 'wide',
  NAME: 'text',
  ERROR: 'note'
}

export const userPrinter: Printer<UserInfo> = {
  json: UserInfo.toJSON,
  view(user) {
    const { size, pins, fetching, failed } = usageOf(user)
    const policies = [user.policy ?? '', user.allowedPolicies?.join() ?? '']
    return [
      {
        columns: USER_COLUMNS,
        rows: [
          [
            user.name,
            user.role,
            size,
            pins,
            fetching,
            failed,
            ...policies,
            shortTime(user.created),
            user.createdBy ?? ''
          ]
        ]
      }
    ]
  }
}

export const tokenPrinter: Printer<TokenInfo> = {
  json: TokenInfo.toJSON,
  view(token) {
    const { id, user, scope, created, name } = token
    const row = [
      id,
      user,
      scope,
      statusOf(token),
      expiryOf(token),
      shortTime(created),
      token.createdBy ?? '',
      uploadLimitOf(token),
      name
    ]
    return [{ columns: TOKEN_COLUMNS, rows: [row] }]
  }
}

export const creationPrinter: Printer<Creation> = {
  json: Creation.toJSON,
  view: ({ kind, id, description, createdBy = '' }) => [
    { columns: CREATION_COLUMNS, rows: [[kind, id, createdBy, description]] }
  ]
}

/**
 * Names the trusted peers among the creations of a user, each with the command that revokes it. Empty if there are
 * none.
 */
export function invitedPeersWarning(user: string, creations: readonly Creation[]): string {
  const commands = creations.flatMap(({ kind, id }) =>
    kind === 'peer' ? `  ipfs-cluster-ctl peers rm --revoke ${escapeControls(id)}\n` : []
  )
  if (commands.length === 0) return ''
  return `Warning: peers that ${user} has invited are still trusted, and give full access. Revoke each one that you do not operate:\n${commands.join('')}`
}

/** Prints only the token, so that a shell can capture it. */
export const createdTokenPrinter: Printer<CreatedToken> = {
  json: CreatedToken.toJSON,
  text: ({ token }) => `${escapeControls(token)}\n`
}

export const requestPrinter: Printer<PinRequest> = {
  json: PinRequest.toJSON,
  view: ({ cid, id, owner, created, expireAt, name, failure }) => [
    {
      columns: REQUEST_COLUMNS,
      rows: [[cidToText(cid), id, owner, shortTime(created), shortTime(expireAt), name, failure]]
    }
  ]
}

export const whoamiPrinter: Printer<WhoAmI> = {
  json: WhoAmI.toJSON,
  view({ name, role, permissions, user, token }) {
    const { size, pins, fetching, failed } = usageOf(user)
    const fields = {
      User: name || 'none (the local socket, or an API without credentials)',
      Role: role,
      ...(token && {
        Token: token.id,
        Scope: token.scope,
        Expires: expiryOf(token),
        'Upload limit': uploadLimitOf(token)
      }),
      Size: size,
      ...(user?.usage.removedBytes !== undefined && { 'Recently removed': sizeOf(user.usage.removedBytes) }),
      ...(user?.usage.removedPins !== undefined && { 'Recently removed pins': String(user.usage.removedPins) }),
      Pins: pins,
      Fetching: fetching,
      Failed: failed,
      Policy: user?.policy ?? '',
      'Other policies': user?.allowedPolicies?.join(', ') ?? '',
      ...(user?.encrypt === true && { Encryption: 'required' }),
      Permissions: permissions.join(', ')
    }
    return [{ details: Object.entries(fields).map(([label, value]) => [[label], value]) }]
  }
}

function usageOf(user: UserInfo | undefined): Record<'size' | 'pins' | 'fetching' | 'failed', string> {
  // Other roles have no quotas, but keep the requests that they made with the role `user`.
  const hasQuotas = user?.role === 'user'
  if (user === undefined || (!hasQuotas && user.usage.pins === 0))
    return { size: '', pins: '', fetching: '', failed: '' }
  const share = (used: number, quota: number, format: (value: number) => string = String): string =>
    hasQuotas && quota > 0 ? `${format(used)} of ${format(quota)}` : format(used)
  const { bytes, pins, inProgress, failed } = user.usage
  return {
    size: share(bytes, user.maxBytes, sizeOf),
    pins: share(pins, user.maxPins),
    fetching: share(inProgress, user.maxInProgress),
    failed: String(failed)
  }
}

function statusOf({ revoked, expires }: TokenInfo): string {
  if (revoked) return 'revoked'
  return !expires.isZero && expires.toMilliseconds() <= Date.now() ? 'expired' : 'active'
}

function expiryOf({ expires }: TokenInfo): string {
  return shortTime(expires) || 'never'
}

function uploadLimitOf({ maxBytes }: TokenInfo): string {
  return maxBytes > 0 ? sizeOf(maxBytes) : ''
}
