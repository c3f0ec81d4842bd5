import {
  ClusterError,
  CreatedToken,
  OidcDeviceLogin,
  OidcDeviceStart,
  OidcLogin,
  OidcProvider,
  OidcStart,
  TokenExchange
} from '@ipfs-cluster/api'
import type { OidcIssuerConfig } from '@ipfs-cluster/config'
import type { Cluster } from '@ipfs-cluster/core'
import { messageOf, nullLogger, plainLine } from '@ipfs-cluster/runtime'
import { LoginThrottle } from '../../auth/login-throttle.ts'
import { failure, refused, restErrorBody, statusOf } from '../../reply/failure.ts'
import type { Failure } from '../../reply/failure.ts'
import { document, empty } from '../../reply/reply.ts'
import type { Reply } from '../../reply/reply.ts'
import { readStrict } from '../../routing/body.ts'
import type { HttpRequest } from '../../routing/request.ts'
import type { Route } from '../../routing/route.ts'
import type { Issuers } from '../oidc/issuers.ts'
import { grantFor } from '../oidc/rules.ts'
import { BAD_ARGUMENT, clusterRoute } from '../route.ts'

const OPERATION = 'exchange-token'

const LOGIN = { method: 'POST', access: 'public', isExtension: true, headers: ['Cache-Control', 'no-store'] } as const
const TOKEN = [{ status: 200, doc: 'A token that is valid for up to 12 hours', type: CreatedToken }]
const ERRORS = {
  400: BAD_ARGUMENT,
  429: 'Too many logins are waiting',
  503: 'The provider is unavailable, or the records of this peer are incomplete'
}
const TOKEN_ERRORS = {
  ...ERRORS,
  401: 'The JWT or the code is invalid, or the provider refuses the login',
  403: 'No rule matches, or the user cannot get a token'
}

/**
 * The only operations available to the handler of an anonymous request. The cluster of a public route would permit
 * everything.
 */
interface LoginContext {
  readonly issuers: Issuers
  /** Verifies a JWT, and responds with a token. */
  readonly exchange: (jwt: string) => Promise<Reply>
}

/** Routes that log in with OpenID Connect. No other route accepts the JWT of a provider. */
export function oidcRoutes(configs: readonly OidcIssuerConfig[] = []): readonly Route<Cluster>[] {
  const serve = loginServer(configs)
  const providers = configs.filter(({ clientId }) => clientId !== '')
  return [
    clusterRoute({
      ...LOGIN,
      name: 'tokenExchange',
      path: '/token/exchange',
      summary: 'Exchanges a JWT from an OpenID Connect issuer for a token',
      body: { contentType: 'application/json', doc: 'The JWT', type: TokenExchange },
      responses: TOKEN,
      errors: TOKEN_ERRORS,
      handle: (cluster, _values, request) =>
        serve(cluster, request, async ({ exchange }) => exchange((await readStrict(request, TokenExchange)).jwt))
    }),
    clusterRoute({
      ...LOGIN,
      name: 'oidcProviders',
      method: 'GET',
      path: '/oidc/providers',
      summary: 'Lists the OpenID Connect providers that people can log in with',
      responses: [{ status: 200, doc: 'The providers', type: OidcProvider, form: 'list' }],
      errors: {},
      handle: () => document(`[${providers.map((provider) => OidcProvider.toText(provider)).join()}]`)
    }),
    clusterRoute({
      ...LOGIN,
      name: 'oidcAuthorize',
      path: '/oidc/authorize',
      summary: 'Starts a login in a browser, using the authorization code flow with PKCE',
      body: { contentType: 'application/json', doc: 'The provider and the redirect URI', type: OidcStart },
      responses: [{ status: 200, doc: 'The login, with the URL to open', type: OidcLogin }],
      errors: ERRORS,
      handle: (cluster, _values, request) =>
        serve(cluster, request, async ({ issuers }) => {
          const { issuer, redirectUri } = await readStrict(request, OidcStart)
          return document(OidcLogin.toText(await issuers.provider(issuer).authorize(redirectUri)))
        })
    }),
    clusterRoute({
      ...LOGIN,
      name: 'oidcRedeem',
      path: '/oidc/redeem',
      summary: 'Completes a login in a browser by redeeming the authorization code for a token',
      body: { contentType: 'application/json', doc: 'The login, with the URL of the redirect', type: OidcLogin },
      responses: TOKEN,
      errors: TOKEN_ERRORS,
      handle: (cluster, _values, request) =>
        serve(cluster, request, async ({ issuers, exchange }) => {
          const login = await readStrict(request, OidcLogin)
          return exchange(await issuers.provider(login.issuer).redeem(login))
        })
    }),
    clusterRoute({
      ...LOGIN,
      name: 'oidcDeviceAuthorize',
      path: '/oidc/device/authorize',
      summary: 'Starts a login on a device without a browser, using the device flow with PKCE',
      body: { contentType: 'application/json', doc: 'The provider', type: OidcDeviceStart },
      responses: [{ status: 200, doc: 'The login, with the URL and the code to show', type: OidcDeviceLogin }],
      errors: { ...ERRORS, 401: 'The provider refuses the client' },
      handle: (cluster, _values, request) =>
        serve(cluster, request, async ({ issuers }) => {
          const { issuer } = await readStrict(request, OidcDeviceStart)
          return document(OidcDeviceLogin.toText(await issuers.provider(issuer).authorizeDevice()))
        })
    }),
    clusterRoute({
      ...LOGIN,
      name: 'oidcDeviceRedeem',
      path: '/oidc/device/redeem',
      summary: 'Completes a login with the device flow, if the person has confirmed it',
      body: { contentType: 'application/json', doc: 'The login', type: OidcDeviceLogin },
      responses: [...TOKEN, { status: 202, doc: 'The login is not confirmed yet. Retry after its interval' }],
      errors: { ...TOKEN_ERRORS, 429: 'The requests are too frequent. Add 5 seconds to the interval' },
      handle: (cluster, _values, request) =>
        serve(cluster, request, async ({ issuers, exchange }) => {
          const login = await readStrict(request, OidcDeviceLogin)
          const jwt = await issuers.provider(login.issuer).redeemDevice(login)
          return jwt === undefined ? empty(202) : exchange(jwt)
        })
    })
  ]
}

/** Returns a function that throttles a handler, and audits its outcome. */
function loginServer(
  configs: readonly OidcIssuerConfig[]
): (cluster: Cluster, request: HttpRequest, handle: (context: LoginContext) => Promise<Reply>) => Promise<Reply> {
  const throttle = new LoginThrottle({ log: nullLogger.forComponent('restapi') })
  let loaded: Promise<Issuers> | undefined
  return async (cluster, { raw, signal }, handle) => {
    let target: string | undefined
    const refuse = ({ status, code, message }: Failure, error = message): Reply => {
      cluster.audit({ operation: OPERATION, target, status, error: plainLine(error) })
      return failure(restErrorBody, { status, code, message, headers: status === 429 ? ['Retry-After', '1'] : [] })
    }
    // Valid JWTs also wait, because each one adds a replicated record.
    if (!(await throttle.turn(raw, signal)))
      return refuse(refused('ERR_RATE_LIMIT', 'too many logins are waiting. Retry later'))
    if (configs.length === 0)
      return refuse(refused('ERR_BAD_REQUEST', 'OpenID Connect is disabled on this peer. Add an issuer to access.oidc'))
    const issuers = await (loaded ??= import('../oidc/issuers.ts').then((module) => new module.Issuers(configs)))
    const exchange = async (jwt: string): Promise<Reply> => {
      const issuer = issuers.of(jwt)
      const claims = await issuer.verify(jwt)
      target = `${claims.iss} ${claims.sub}`
      const created = await cluster.access.logIn(grantFor(issuer.config.rules, claims))
      const { token: _secret, ...info } = created
      cluster
        .as({ api: 'restapi', address: raw.socket.remoteAddress, user: info.user, token: { ...info, revoked: false } })
        .audit({ operation: OPERATION, target, status: 200 })
      return document(CreatedToken.toText(created))
    }
    try {
      return await handle({ issuers, exchange })
    } catch (error) {
      if (error instanceof ClusterError)
        return refuse({ status: statusOf(error, LOGIN), code: error.code, message: error.message })
      // Errors of the datastore contain paths, so the client gets a generic message.
      return refuse(
        {
          status: 503,
          code: 'ERR_INTERNAL',
          message: 'cannot log in: this peer has failed. Its audit log has the cause'
        },
        messageOf(error)
      )
    }
  }
}
