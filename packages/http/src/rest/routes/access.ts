import {
  ACTIONS,
  CreatedToken,
  Creation,
  NewUser,
  PinRequest,
  PublicKeys,
  TokenInfo,
  TokenSettings,
  UserInfo,
  UserSettings,
  WhoAmI
} from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { document, empty, lines } from '../../reply/reply.ts'
import { readStrict } from '../../routing/body.ts'
import { flag, optional } from '../../routing/route.ts'
import type { BodyDoc, PathParameter, Route } from '../../routing/route.ts'
import { cidParameter } from '../parameters.ts'
import { BAD_ARGUMENT, clusterRoute, FAILED } from '../route.ts'
import { mapStream } from '../streams.ts'

const user: PathParameter<string> = { type: 'string', doc: 'Name of the user', read: (text) => text }
const id: PathParameter<string> = { type: 'string', doc: 'ID of the token', read: (text) => text }

const SETTINGS: BodyDoc = {
  contentType: 'application/json',
  doc: 'The role, the quotas and the policies',
  type: UserSettings,
  optional: true
}
const USER = [{ status: 200, doc: 'The user', type: UserInfo }]
const USER_ERRORS = { 400: BAD_ARGUMENT, 404: 'The user does not exist', 500: FAILED }

/** Routes for users, tokens, pin requests and their backup. */
export const accessRoutes: readonly Route<Cluster>[] = [
  clusterRoute({
    name: 'whoami',
    method: 'GET',
    path: '/whoami',
    access: 'identity',
    isExtension: true,
    summary: 'Returns the name, role, permissions, quotas and usage of the caller',
    responses: [{ status: 200, doc: 'The caller', type: WhoAmI }],
    errors: { 500: FAILED },
    handle: async ({ access }) => document(WhoAmI.toText(await access.whoami()))
  }),
  clusterRoute({
    name: 'users',
    method: 'GET',
    path: '/users',
    access: 'admin:read',
    isExtension: true,
    summary: 'Lists the users with their quotas and usage',
    responses: [
      { status: 200, doc: 'A stream of users', type: UserInfo, form: 'lines' },
      { status: 204, doc: 'There are no users' }
    ],
    errors: { 500: FAILED },
    handle: ({ access }, _values, { signal }) => lines(mapStream(access.users({ signal }), UserInfo.toLine))
  }),
  clusterRoute({
    name: 'user',
    method: 'GET',
    path: '/users/{user}',
    access: 'account:read',
    isExtension: true,
    summary: 'Returns a user. Only administrators can read other users',
    params: { user },
    responses: USER,
    errors: USER_ERRORS,
    handle: async ({ access }, values) => document(UserInfo.toText(await access.user(values.user)))
  }),
  clusterRoute({
    name: 'userAdd',
    method: 'POST',
    path: '/users',
    access: ACTIONS['add-user'],
    isExtension: true,
    summary: 'Adds a user',
    body: { contentType: 'application/json', doc: 'The name, the role, the quotas and the policies', type: NewUser },
    responses: USER,
    errors: { 400: 'The name is invalid, reserved or in use, or a setting is invalid', 500: FAILED },
    handle: async ({ access }, _values, request) => {
      const { name, ...settings } = await readStrict(request, NewUser)
      return document(UserInfo.toText(await access.addUser(name, settings)))
    }
  }),
  clusterRoute({
    name: 'userSet',
    method: 'PATCH',
    path: '/users/{user}',
    access: ACTIONS['change-user'],
    isExtension: true,
    summary: 'Changes the role, the quotas or the policies of a user. The change applies to existing tokens',
    params: { user },
    body: SETTINGS,
    responses: USER,
    errors: USER_ERRORS,
    handle: async ({ access }, values, request) =>
      document(UserInfo.toText(await access.changeUser(values.user, await readStrict(request, UserSettings))))
  }),
  clusterRoute({
    name: 'userRemove',
    method: 'DELETE',
    path: '/users/{user}',
    access: ACTIONS['remove-user'],
    isExtension: true,
    summary: 'Removes a user and invalidates their tokens. The name stays reserved',
    params: { user },
    query: {
      unpin: flag('unpin', 'Also remove the pin requests of the user. By default, their content stays pinned'),
      revoke: flag('revoke', 'Also revoke the tokens, webhooks and public keys in the response. Peers stay trusted')
    },
    responses: [
      {
        status: 200,
        doc: 'A stream of the objects that the user has created for others',
        type: Creation,
        form: 'lines'
      },
      { status: 204, doc: 'The user was removed, and has created no such objects' }
    ],
    errors: USER_ERRORS,
    handle: async ({ access }, { user: name, ...options }, { signal }) =>
      lines(mapStream(await access.removeUser(name, { ...options, signal }), Creation.toLine))
  }),
  clusterRoute({
    name: 'publicKeys',
    method: 'GET',
    path: '/users/{user}/keys',
    access: 'account:read',
    isExtension: true,
    summary: 'Returns the public keys of any user, for client-side encryption',
    params: { user },
    responses: [{ status: 200, doc: 'The public keys', type: PublicKeys }],
    errors: USER_ERRORS,
    handle: async ({ access }, values) => document(PublicKeys.toText({ keys: await access.publicKeys(values.user) }))
  }),
  clusterRoute({
    name: 'publicKeysSet',
    method: 'PUT',
    path: '/users/{user}/keys',
    access: ACTIONS['set-public-keys'],
    isExtension: true,
    summary: 'Replaces the public keys of a user. Only administrators can change those of other users',
    params: { user },
    body: { contentType: 'application/json', doc: 'The public keys', type: PublicKeys },
    responses: [{ status: 204, doc: 'The keys were stored' }],
    errors: USER_ERRORS,
    handle: async ({ access }, values, request) => {
      await access.setPublicKeys(values.user, (await readStrict(request, PublicKeys)).keys)
      return empty()
    }
  }),
  clusterRoute({
    name: 'tokens',
    method: 'GET',
    path: '/tokens',
    access: 'account:read',
    isExtension: true,
    summary: 'Lists the tokens of the caller. Administrators get the tokens of all users',
    query: { user: optional('user', user, 'List only the tokens of this user') },
    responses: [
      { status: 200, doc: 'A stream of tokens', type: TokenInfo, form: 'lines' },
      { status: 204, doc: 'There are no tokens' }
    ],
    errors: USER_ERRORS,
    handle: ({ access }, values, { signal }) => lines(mapStream(access.tokens({ ...values, signal }), TokenInfo.toLine))
  }),
  clusterRoute({
    name: 'tokenCreate',
    method: 'POST',
    path: '/tokens',
    access: ACTIONS['create-token'],
    isExtension: true,
    summary: 'Creates a revocable token. It cannot outlive the credentials of the caller',
    body: { contentType: 'application/json', doc: 'Settings of the token', type: TokenSettings, optional: true },
    responses: [{ status: 200, doc: 'The token, with its secret', type: CreatedToken }],
    errors: USER_ERRORS,
    handle: async ({ access }, _values, request) =>
      document(CreatedToken.toText(await access.createToken(await readStrict(request, TokenSettings))))
  }),
  clusterRoute({
    name: 'tokenRevoke',
    method: 'DELETE',
    path: '/tokens/{id}',
    access: 'identity',
    isExtension: true,
    summary: 'Revokes a token on all peers. Any token can revoke itself. Revoking another needs `account:write`',
    params: { id },
    responses: [{ status: 200, doc: 'The revoked token', type: TokenInfo }],
    errors: { 404: 'The token does not exist, or belongs to another user', 500: FAILED },
    handle: async ({ access }, values) => document(TokenInfo.toText(await access.revokeToken(values.id)))
  }),
  clusterRoute({
    name: 'userTokensRevoke',
    method: 'DELETE',
    path: '/users/{user}/tokens',
    access: ACTIONS['revoke-user-tokens'],
    isExtension: true,
    summary:
      'Revokes all tokens and invitations of a user on all peers. The user keeps their pins, and can get new tokens',
    params: { user },
    responses: [
      {
        status: 200,
        doc: 'A stream of the peers that the user could have invited. They stay trusted',
        type: Creation,
        form: 'lines'
      },
      { status: 204, doc: 'The tokens were revoked, and the user has invited no trusted peer' }
    ],
    errors: USER_ERRORS,
    handle: async ({ access }, values) => lines(mapStream(await access.revokeUserTokens(values.user), Creation.toLine))
  }),
  clusterRoute({
    name: 'pinRequests',
    method: 'GET',
    path: '/requests',
    access: 'pins:read',
    isExtension: true,
    summary: 'Lists pin requests with their owners. The role `user` gets only its own requests',
    query: {
      user: optional('user', user, 'List only the requests of this user'),
      cid: optional('cid', cidParameter, 'List only the requests for this CID')
    },
    responses: [
      { status: 200, doc: 'A stream of requests', type: PinRequest, form: 'lines' },
      { status: 204, doc: 'There are no requests' }
    ],
    errors: { 400: BAD_ARGUMENT, 500: FAILED },
    handle: ({ access }, values, { signal }) =>
      lines(mapStream(access.requests({ ...values, signal }), PinRequest.toLine))
  })
]
