import {
  cidToText,
  CreatedToken,
  Creation,
  OidcDeviceLogin,
  OidcLogin,
  OidcProvider,
  OidcStart,
  PinRequest,
  PublicKeys,
  Ticket,
  Token,
  TokenInfo,
  TokenSettings,
  UserInfo,
  UserSettings,
  WhoAmI
} from '@ipfs-cluster/api'
import type { Permission } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { AbortOptions } from './abort-options.ts'
import { anything, listOf, nothing } from './decoders.ts'
import { queryOf } from './query.ts'
import type { Requester } from './requester.ts'

/** Selects the pins of one user. */
export interface UserOptions extends AbortOptions {
  /** @default all users that the caller is permitted to see */
  readonly user?: string | undefined
}

/** Manages users, tokens and the backup of both. Go peers respond to these requests with status 404. */
export class AccessClient {
  readonly #requester: Requester

  /** Use `ClusterClient.access` instead of this constructor. */
  constructor(requester: Requester) {
    this.#requester = requester
  }

  /** Returns the name, role, permissions, quotas and usage of the caller. */
  async whoami(options: AbortOptions = {}): Promise<WhoAmI> {
    return this.#requester.document('GET', '/whoami', WhoAmI, options)
  }

  /**
   * Checks a permission without causing a refusal in the audit log. Only the tokens of users are restricted, so other
   * credentials yield true without a request.
   */
  async can(permission: Permission, options: AbortOptions = {}): Promise<boolean> {
    return !this.#requester.hasUserToken || (await this.whoami(options)).permissions.includes(permission)
  }

  /** Lists the users by name. */
  users(options: AbortOptions = {}): AsyncIterable<UserInfo> {
    return this.#requester.stream('GET', '/users', UserInfo, options)
  }

  /** Returns a user. Only administrators can read other users. */
  async user(name: string, options: AbortOptions = {}): Promise<UserInfo> {
    return this.#requester.document('GET', userPath(name), UserInfo, options)
  }

  /** Adds a user. To let the user log in, create a token. */
  async addUser(name: string, settings: UserSettings = {}, options: AbortOptions = {}): Promise<UserInfo> {
    return this.#requester.document('POST', '/users', UserInfo, {
      ...options,
      content: { name, ...UserSettings.toJSON(settings) }
    })
  }

  /** Changes the given settings of a user, and keeps the others. */
  async changeUser(name: string, settings: UserSettings, options: AbortOptions = {}): Promise<UserInfo> {
    return this.#requester.document('PATCH', userPath(name), UserInfo, {
      ...options,
      content: UserSettings.toJSON(settings)
    })
  }

  /**
   * Removes a user and invalidates their tokens. The name stays reserved.
   *
   * @param options - `unpin` also removes the pin requests of the user. `revoke` revokes the tokens, webhooks and
   * public keys in the result
   * @returns the objects that the user has created for others
   */
  async removeUser(
    name: string,
    options: AbortOptions & { unpin?: boolean; revoke?: boolean } = {}
  ): Promise<Creation[]> {
    const path = `${userPath(name)}?unpin=${options.unpin === true}&revoke=${options.revoke === true}`
    return Array.fromAsync(this.#requester.stream('DELETE', path, Creation, options))
  }

  /** Returns the age recipients that a user has published. An administrator can replace them. */
  async publicKeys(name: string, options: AbortOptions = {}): Promise<string[]> {
    return (await this.#requester.document('GET', `${userPath(name)}/keys`, PublicKeys, options)).keys
  }

  /** Replaces the age recipients of a user. */
  async setPublicKeys(name: string, keys: readonly string[], options: AbortOptions = {}): Promise<void> {
    await this.#requester.document('PUT', `${userPath(name)}/keys`, nothing, { ...options, content: { keys } })
  }

  /** Lists tokens without their secrets. */
  tokens({ user, ...options }: UserOptions = {}): AsyncIterable<TokenInfo> {
    return this.#requester.stream('GET', `/tokens${queryOf({ user })}`, TokenInfo, options)
  }

  /** Creates a token. Store the result, because the peer cannot return the secret again. */
  async createToken(settings: TokenSettings = {}, options: AbortOptions = {}): Promise<CreatedToken> {
    return this.#requester.document('POST', '/tokens', CreatedToken, {
      ...options,
      content: TokenSettings.toJSON(settings)
    })
  }

  /** Exchanges a JWT from an issuer in `access.oidc` for a token. Requires no credentials. */
  async exchangeToken(jwt: string, options: AbortOptions = {}): Promise<CreatedToken> {
    return this.#requester.document('POST', '/token/exchange', CreatedToken, { ...options, content: { jwt } })
  }

  /** Lists the OpenID Connect providers that people can log in with. Requires no credentials. */
  async oidcProviders(options: AbortOptions = {}): Promise<OidcProvider[]> {
    return this.#requester.document('GET', '/oidc/providers', listOf(OidcProvider), options)
  }

  /** Gets a ticket that logs a browser in as the caller. It is valid once, on the same peer, for five minutes. */
  async issueTicket(options: AbortOptions = {}): Promise<string> {
    return (await this.#requester.document('POST', '/token/ticket', Ticket, options)).ticket
  }

  /** Exchanges the credentials for a token that lasts up to 12 hours, and that {@link endSession} revokes. */
  async startSession(options: AbortOptions = {}): Promise<string> {
    return (await this.#requester.document('POST', '/token/session', Token, options)).token
  }

  /** Revokes the token with which this client authenticates. */
  async endSession(options: AbortOptions = {}): Promise<void> {
    await this.#requester.document('DELETE', '/token/session', nothing, options)
  }

  /** Exchanges the result of {@link issueTicket} for a token. Needs no credentials. */
  async redeemTicket(ticket: string, options: AbortOptions = {}): Promise<string> {
    return (await this.#requester.document('POST', '/token/redeem', Token, { ...options, content: { ticket } })).token
  }

  /** Starts a login in a browser. Store the result, open its `url`, and call {@link oidcRedeem} after the redirect. */
  async oidcAuthorize(start: OidcStart, options: AbortOptions = {}): Promise<OidcLogin> {
    const content = OidcStart.toJSON(start)
    return this.#requester.document('POST', '/oidc/authorize', OidcLogin, { ...options, content })
  }

  /**
   * Completes a login in a browser.
   *
   * @param login - the result of {@link oidcAuthorize}, with the `url` that the provider redirected to
   */
  async oidcRedeem(login: OidcLogin, options: AbortOptions = {}): Promise<CreatedToken> {
    const content = OidcLogin.toJSON(login)
    return this.#requester.document('POST', '/oidc/redeem', CreatedToken, { ...options, content })
  }

  /** Starts a login with the device flow. Show its `url` and `userCode`, then poll with {@link oidcDeviceRedeem}. */
  async oidcDeviceAuthorize(issuer: string, options: AbortOptions = {}): Promise<OidcDeviceLogin> {
    const content = { issuer }
    return this.#requester.document('POST', '/oidc/device/authorize', OidcDeviceLogin, { ...options, content })
  }

  /**
   * Tries to complete a login with the device flow.
   *
   * @returns undefined if the person has not confirmed the login yet
   * @throws ApiError with the status 429 if the caller must add 5 seconds to its interval
   */
  async oidcDeviceRedeem(login: OidcDeviceLogin, options: AbortOptions = {}): Promise<CreatedToken | undefined> {
    const content = OidcDeviceLogin.toJSON(login)
    const json = await this.#requester.document('POST', '/oidc/device/redeem', anything, { ...options, content })
    return json === null ? undefined : CreatedToken.fromJSON(json)
  }

  /** Revokes a token and its sessions on all peers. */
  async revokeToken(id: string, options: AbortOptions = {}): Promise<TokenInfo> {
    return this.#requester.document('DELETE', `/tokens/${encodeURIComponent(id)}`, TokenInfo, options)
  }

  /**
   * Revokes all tokens and invitations of a user, who keeps their pins and can get new tokens. Requires the role
   * `admin`.
   *
   * @returns the peers that the user could have invited. They stay trusted
   */
  async revokeUserTokens(name: string, options: AbortOptions = {}): Promise<Creation[]> {
    return Array.fromAsync(this.#requester.stream('DELETE', `${userPath(name)}/tokens`, Creation, options))
  }

  /** Lists pin requests with their owners. */
  requests({ user, cid, ...options }: UserOptions & { cid?: CID | undefined } = {}): AsyncIterable<PinRequest> {
    return this.#requester.stream(
      'GET',
      `/requests${queryOf({ user, cid: cid && cidToText(cid) })}`,
      PinRequest,
      options
    )
  }
}

function userPath(name: string): string {
  return `/users/${encodeURIComponent(name)}`
}
