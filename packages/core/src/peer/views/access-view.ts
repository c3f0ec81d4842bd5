import { ClusterError, PERMISSIONS } from '@ipfs-cluster/api'
import type { CreatedToken, Permission, PinRequest } from '@ipfs-cluster/api'
import type { ClusterAccess } from '../../access/index.ts'
import { refusalOf } from '../../access/admission/gate.ts'
import type { Gate } from '../../access/admission/gate.ts'
import { creatorFor } from '../../access/creations.ts'
import { NO_USER } from '../../access/tokens.ts'
import { pinKey } from '../../state/codec/index.ts'
import { REQUESTS } from '../../consensus/records/index.ts'
import type { UseCases } from '../use-cases.ts'

/** Users and tokens as one caller sees them. */
export function accessView(useCases: UseCases, gate: Gate): ClusterAccess {
  const { users, tokens, identities, creations, requests, aliases } = useCases
  const { caller, call, authorize } = gate
  const { token, role = 'admin', expiresAt = Infinity } = caller
  const creator = creatorFor(caller)
  const can = (permission: Permission): boolean => refusalOf(caller, permission) === undefined
  const authorizeAccount = (name: string | undefined, operation: string): void =>
    authorize(name !== undefined && name === token?.user ? 'account:read' : 'admin:read', operation)
  const view: ClusterAccess = {
    authenticate: (text, options) => tokens.authenticate(text, options),
    whoami: async () => ({
      name: caller.user ?? '',
      role,
      permissions: (Object.keys(PERMISSIONS) as Permission[]).filter(can),
      user: token !== undefined && can('account:read') ? await users.get(token.user) : undefined,
      encrypt: token && (await users.find(token.user))?.encrypt,
      token
    }),
    async *users(options) {
      authorize('admin:read', 'list-users')
      yield* users.list(options)
    },
    async user(name) {
      authorizeAccount(name, 'get-user')
      return users.get(name)
    },
    addUser: (user, settings) =>
      call({ kind: 'add-user', user, settings }, {}, () => users.add(user, settings, creator)),
    changeUser: (user, settings) =>
      call({ kind: 'change-user', user, settings }, {}, async () => {
        const changed = await users.change(user, settings, creator)
        if (changed.role !== 'admin') await creations.revokeInvitations(user)
        return changed
      }),
    removeUser: (user, { unpin = false, revoke = false, ...options } = {}) =>
      call({ kind: 'remove-user', user }, options, async () => {
        if (unpin) useCases.facts.checkSupported()
        await aliases.cancelWriter(user)
        await users.remove(user)
        if (unpin) await aliases.removeAllOf(user)
        if (unpin) for await (const batch of requests.byCreation(user)) await requests.remove(batch)
        return revoke ? creations.revoke(user) : creations.list(user)
      }),
    async publicKeys(name) {
      authorize('account:read', 'get-public-keys')
      return users.publicKeys(name)
    },
    setPublicKeys: (user, keys) =>
      call({ kind: 'set-public-keys', user }, {}, () => users.setPublicKeys(user, keys, creator)),
    async *tokens({ user = role === 'admin' ? undefined : token?.user, ...options } = {}) {
      authorizeAccount(user, 'list-tokens')
      for await (const { name } of user === undefined ? users.list(options) : [await users.get(user)])
        yield* await tokens.list(name)
      if (user === undefined) yield* await tokens.list(NO_USER)
    },
    async createToken(settings) {
      const { user = token?.user } = settings
      if (user === undefined)
        throw new ClusterError('ERR_BAD_REQUEST', 'the token needs a user. Add a user, and pass its name')
      return call(
        { kind: 'create-token', user },
        {},
        () => tokens.create(user, settings, { ...creator, notAfter: expiresAt, creator: token }),
        auditTarget
      )
    },
    async createSession(lifetime = Infinity) {
      if (token === undefined || token.scope === 'join') throw new ClusterError('ERR_UNAUTHORIZED', 'unauthorized')
      const { user, scope } = token
      const origin = {
        ...creator,
        notAfter: Math.min(expiresAt, Date.now() + lifetime),
        parent: token.parent || token.id,
        creator: token
      }
      return call(
        { kind: 'create-session', user },
        {},
        () => tokens.create(user, { name: 'session', scope }, origin),
        auditTarget
      )
    },
    async endSession() {
      const { session } = caller
      if (token !== undefined) await view.revokeToken(token.id)
      else if (session !== undefined)
        await call({ kind: 'revoke-token', token: session }, {}, () => tokens.endSession(session))
      else throw new ClusterError('ERR_BAD_REQUEST', 'these credentials cannot be revoked. Change the password instead')
    },
    hasEnded: (session) => tokens.hasEnded(session),
    async logIn(grant) {
      authorize('admin:write', 'exchange-token')
      return identities.logIn(grant, view)
    },
    revokeToken: (id) =>
      call({ kind: 'revoke-token', token: id }, {}, () =>
        tokens.revoke(id, role === 'admin' ? undefined : (token?.user ?? ''))
      ),
    revokeUserTokens: (user) => call({ kind: 'revoke-user-tokens', user }, {}, () => creations.revokeTokens(user)),
    async *requests({ user = role === 'user' ? caller.user : undefined, ...options } = {}) {
      authorize(user !== undefined && user === caller.user ? 'pins:read' : 'cluster:read', 'list-requests')
      yield* listRequests(useCases, { ...options, user })
    }
  }
  return view
}

/** Names a token in the audit log. The ID links the creation of a token to its later use. */
function auditTarget({ user, id }: CreatedToken): string {
  return `${user}/${id}`
}

async function* listRequests(
  { requests, records }: UseCases,
  { user, cid, signal }: NonNullable<Parameters<ClusterAccess['requests']>[0]>
): AsyncGenerator<PinRequest> {
  if (cid !== undefined) {
    yield* user === undefined ? requests.ofOwners(pinKey(cid)) : await requests.find(user, pinKey(cid))
  } else if (user !== undefined) {
    for await (const batch of requests.byCreation(user, { order: 'oldest', signal })) yield* batch
  } else {
    for await (const batch of records.list(REQUESTS, { signal })) yield* batch.map(([, request]) => request)
  }
}
