/** Roles of users. `viewer`, `operator` and `admin` see all pins. `user` sees only its own. */
export const ROLES = ['user', 'viewer', 'operator', 'admin'] as const
export type Role = (typeof ROLES)[number]

/** Scopes of tokens. A scope narrows the role of the token's user. */
export const SCOPES = ['full', 'read-only', 'add-only', 'deploy'] as const
export type Scope = (typeof SCOPES)[number]

/** With `join`, the scope of an invitation. It permits no request. */
export const TOKEN_SCOPES = [...SCOPES, 'join'] as const

/** The roles that grant each permission. Every route of the HTTP APIs requires one permission, or is public. */
export const PERMISSIONS = {
  identity: ROLES,
  'account:read': ROLES,
  'account:write': ROLES,
  'status:read': ROLES,
  'pins:read': ROLES,
  'pins:add': ['user', 'operator', 'admin'],
  'pins:write': ['user', 'operator', 'admin'],
  'content:read': ['user', 'operator', 'admin'],
  'content:add': ['user', 'operator', 'admin'],
  'aliases:read': ROLES,
  'aliases:write': ['user', 'operator', 'admin'],
  // Operators manage the aliases of others but lack this permission, because an IPNS key outlasts any revocation.
  'aliases:publish': ['user', 'admin'],
  'cluster:read': ['viewer', 'operator', 'admin'],
  'cluster:write': ['operator', 'admin'],
  'logs:read': ['operator', 'admin'],
  'admin:read': ['admin'],
  'admin:write': ['admin']
} as const satisfies Record<string, readonly Role[]>
export type Permission = keyof typeof PERMISSIONS

/**
 * The permission for each kind of change, whichever API receives it. Routes refer to this table to refuse a request
 * early, and the peer checks it again for each change that the request makes.
 */
export const ACTIONS = {
  add: 'content:add',
  pin: 'pins:add',
  'change-pin': 'pins:write',
  unpin: 'pins:write',
  restore: 'pins:write',
  recover: 'pins:write',
  'change-alias': 'pins:write',
  'remove-alias': 'pins:write',
  'remove-version': 'pins:write',
  'share-alias': 'pins:write',
  'unshare-alias': 'pins:write',
  'set-alias': 'aliases:write',
  'edit-alias': 'aliases:write',
  'roll-back-alias': 'aliases:write',
  'publish-alias': 'aliases:publish',
  'unpublish-alias': 'aliases:publish',
  'export-ipns-key': 'aliases:publish',
  'create-session': 'account:read',
  'create-token': 'account:write',
  'revoke-token': 'account:write',
  'set-public-keys': 'account:write',
  convert: 'cluster:write',
  measure: 'cluster:write',
  verify: 'cluster:write',
  'repair-shards': 'cluster:write',
  maintenance: 'cluster:write',
  cordon: 'cluster:write',
  drain: 'cluster:write',
  uncordon: 'cluster:write',
  release: 'cluster:write',
  'start-rebalance': 'cluster:write',
  'stop-rebalance': 'cluster:write',
  'set-policy': 'cluster:write',
  'remove-policy': 'cluster:write',
  'set-default-policy': 'cluster:write',
  deny: 'cluster:write',
  'remove-denial': 'cluster:write',
  'repo-gc': 'cluster:write',
  'empty-trash': 'cluster:write',
  'set-log-levels': 'cluster:write',
  'tag-peer': 'cluster:write',
  'accept-loss': 'admin:write',
  'upgrade-cluster': 'admin:write',
  'invite-peer': 'admin:write',
  'trust-peer': 'admin:write',
  'add-peer': 'admin:write',
  'remove-peer': 'admin:write',
  'add-webhook': 'admin:write',
  'remove-webhook': 'admin:write',
  'test-webhook': 'admin:write',
  'add-user': 'admin:write',
  'change-user': 'admin:write',
  'remove-user': 'admin:write',
  'revoke-user-tokens': 'admin:write',
  'restore-backup': 'admin:write',
  // Skipping missing records can skip a revocation, so giving up needs the permission of an administrator.
  'give-up-sync': 'admin:write'
} as const satisfies Record<string, Permission>

/** The permissions of the scopes for automated uploads. These scopes require the role `user`. */
export const UPLOAD_SCOPES: { readonly [S in Scope]?: readonly Permission[] } = {
  'add-only': ['content:add'],
  deploy: ['content:add', 'pins:add', 'status:read', 'aliases:read', 'aliases:write']
}

/** Prefix of every user token, which secret scanners can search for. */
export const TOKEN_PREFIX = 'ict_'

/** Returns the reason why credentials lack a permission, with a suggested fix. Returns undefined if they grant it. */
export function missingPermission(role: Role, scope: Scope | 'join', permission: Permission): string | undefined {
  const roles: readonly Role[] = PERMISSIONS[permission]
  if (!roles.includes(role)) {
    return `the role "${role}" lacks the permission ${permission}. Use a token with one of these roles: ${roles.join(', ')}`
  }
  if (scope === 'join') return 'an invitation permits no request. Use a token from "ipfs-cluster-ctl token add"'
  if (scope === 'full' || permission === 'identity') return undefined
  // An upload scope requires the role `user`. With any other role, an upload would overwrite the options of an existing
  // pin, including its expiry.
  const granted = UPLOAD_SCOPES[scope]
  const isInScope = granted ? granted.includes(permission) && role === 'user' : permission.endsWith(':read')
  return isInScope
    ? undefined
    : `this ${scope} token lacks the permission ${permission}. Use a token with the scope "full"`
}
