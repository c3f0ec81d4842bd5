import { ClusterError, isSecureUrl, quote } from '@ipfs-cluster/api'
import type { OidcDeviceLogin, OidcLogin } from '@ipfs-cluster/api'
import type { OidcIssuerConfig } from '@ipfs-cluster/config'
import { messageOf, plainLine } from '@ipfs-cluster/runtime'
import * as jose from 'jose'
import * as openid from 'openid-client'
import { providerFetch } from './provider-fetch.ts'
import { issuerForms, withStandardResponses } from './quirks.ts'
import type { Claims } from './rules.ts'

/** The accepted algorithms, which are all asymmetric. With HMAC, the public key would be enough to sign. */
const ALGORITHMS = ['RS', 'PS', 'ES']
  .flatMap((family) => [256, 384, 512].map((bits) => `${family}${bits}`))
  .concat('EdDSA', 'Ed25519')

/** Tolerated clock skew, and the timeout of a request to the provider, both in seconds. */
const CLOCK_TOLERANCE = 60
const REQUEST_TIMEOUT = 15
/** Seconds between two attempts to redeem a device code, unless the provider sets them (RFC 8628, section 3.2). */
const POLL_INTERVAL = 5

const DEVICE_GRANT = 'urn:ietf:params:oauth:grant-type:device_code'

/** Maximum number of characters that a response quotes from an error of the provider. */
const MAX_QUOTED = 350

/** Suggested fixes for the OAuth errors that another login would not resolve. */
const FIXES = new Map([
  ['invalid_client', 'Check the client ID and secret in access.oidc, and the type of the client at the provider'],
  ['unauthorized_client', 'Check the client ID and secret in access.oidc, and enable this flow for the client'],
  ['invalid_request', 'Check that access.oidc matches the settings of the client at the provider'],
  ['invalid_scope', 'Check the scopes in access.oidc']
])

type Flow = 'browser' | 'device'

/** The issuers that this peer trusts. Import this module lazily, because it loads the libraries. */
export class Issuers {
  readonly #issuers: ReadonlyMap<unknown, Issuer>

  constructor(configs: readonly OidcIssuerConfig[]) {
    const issuers = configs.map((config) => new Issuer(config))
    this.#issuers = new Map(issuers.flatMap((each) => issuerForms(each.config.issuer).map((form) => [form, each])))
  }

  /**
   * Returns the issuer that must verify a JWT.
   *
   * @throws ClusterError `ERR_UNAUTHORIZED` if the JWT is malformed, or its issuer is not trusted
   */
  of(jwt: string): Issuer {
    let claim
    try {
      claim = jose.decodeJwt(jwt).iss
    } catch {
      throw unauthorized('the JWT is malformed. Send an ID token, because access tokens are often opaque')
    }
    const issuer = this.#issuers.get(claim)
    if (issuer !== undefined) return issuer
    const name = typeof claim === 'string' ? ` ${quoted(claim)}` : ''
    throw unauthorized(`this peer does not trust the issuer${name} of the JWT. Add it to access.oidc`)
  }

  /** @throws ClusterError `ERR_BAD_REQUEST` if people cannot log in with this issuer */
  provider(url: string): Issuer {
    const issuer = this.#issuers.get(url)
    if (issuer !== undefined && issuer.config.clientId !== '') return issuer
    throw new ClusterError('ERR_BAD_REQUEST', 'unknown provider. Use an issuer from GET /oidc/providers')
  }
}

/** One issuer. Its methods throw ClusterError `ERR_UNAUTHORIZED` or `ERR_OIDC_PROVIDER`. */
class Issuer {
  readonly config: OidcIssuerConfig
  readonly #fetch = withStandardResponses(providerFetch())
  #metadata: Promise<openid.ServerMetadata> | undefined
  #keys: jose.JWTVerifyGetKey | undefined
  /** The flows whose client the provider has last refused with the secret in the body. */
  readonly #needsBasic = new Set<Flow>()

  constructor(config: OidcIssuerConfig) {
    this.config = config
    if (config.jwks !== null) this.#keys = jose.createLocalJWKSet(config.jwks as unknown as jose.JSONWebKeySet)
  }

  async verify(jwt: string): Promise<Claims> {
    const { issuer, audience, clientId, deviceClientId } = this.config
    try {
      const { payload } = await jose.jwtVerify(jwt, this.#key, {
        issuer: issuerForms(issuer),
        audience: [audience, clientId, deviceClientId].filter((each) => each !== ''),
        algorithms: ALGORITHMS,
        requiredClaims: ['exp'],
        clockTolerance: CLOCK_TOLERANCE
      })
      if (typeof payload.sub !== 'string' || payload.sub === '') throw new Error('missing required "sub" claim')
      this.#checkParty(payload)
      return { ...payload, iss: issuer, sub: payload.sub }
    } catch (error) {
      throw error instanceof ClusterError ? error : unauthorized(jwtProblem(error))
    }
  }

  /** Starts the authorization code flow with PKCE. The provider validates the redirect URI. */
  async authorize(redirectUri: string): Promise<OidcLogin> {
    const client = await this.#client('browser')
    const state = openid.randomState()
    const codeVerifier = openid.randomPKCECodeVerifier()
    const parameters = { ...(await this.#parameters(codeVerifier)), redirect_uri: redirectUri, state }
    let url
    try {
      url = openid.buildAuthorizationUrl(client, parameters).href
    } catch (error) {
      throw this.#unavailable(error)
    }
    if (!isSecureUrl(url)) throw this.#unavailable('its authorization endpoint is not an HTTPS URL')
    return { issuer: this.config.issuer, url, state, codeVerifier }
  }

  /** Redeems an authorization code, and returns the ID token. */
  async redeem({ url, state, codeVerifier }: OidcLogin): Promise<string> {
    if (!URL.canParse(url) || state === '' || codeVerifier === '') {
      throw unauthorized('the login is incomplete. Send url, state and code_verifier')
    }
    const checks = { expectedState: state, pkceCodeVerifier: codeVerifier, idTokenExpected: true }
    try {
      return (
        (await this.#send('browser', (client) => openid.authorizationCodeGrant(client, new URL(url), checks)))
          .id_token ?? ''
      )
    } catch (error) {
      throw this.#failure(error)
    }
  }

  /** Starts the device flow. RFC 8628 has no PKCE, but Keycloak can require it, and other providers ignore it. */
  async authorizeDevice(): Promise<OidcDeviceLogin> {
    if ((await this.#client('device')).serverMetadata().device_authorization_endpoint === undefined) {
      throw this.#unavailable(
        'it does not offer the device flow',
        'Log in to the web console, and create a token there'
      )
    }
    const codeVerifier = openid.randomPKCECodeVerifier()
    try {
      const parameters = await this.#parameters(codeVerifier)
      const device = await this.#send('device', (client) => openid.initiateDeviceAuthorization(client, parameters))
      return {
        issuer: this.config.issuer,
        url: device.verification_uri_complete ?? device.verification_uri,
        userCode: device.user_code,
        deviceCode: device.device_code,
        codeVerifier,
        interval: Math.ceil(device.interval ?? POLL_INTERVAL),
        expiresIn: Math.ceil(device.expires_in)
      }
    } catch (error) {
      throw this.#failure(error)
    }
  }

  /**
   * Tries once to redeem a device code. Returns the ID token, or undefined if the person has not confirmed the login.
   *
   * @throws ClusterError `ERR_RATE_LIMIT` if the provider demands a longer interval, or is slow
   */
  async redeemDevice({ deviceCode, codeVerifier }: OidcDeviceLogin): Promise<string | undefined> {
    if (deviceCode === '' || codeVerifier === '') {
      throw unauthorized('the login is incomplete. Send device_code and code_verifier')
    }
    let jwt
    try {
      const parameters = { device_code: deviceCode, code_verifier: codeVerifier }
      jwt = (await this.#send('device', (client) => openid.genericGrantRequest(client, DEVICE_GRANT, parameters)))
        .id_token
    } catch (error) {
      const code = oauthCode(error)
      if (code === 'authorization_pending') return undefined
      if (code === 'slow_down') throw new ClusterError('ERR_RATE_LIMIT', 'the provider is polled too often. Slow down')
      // After a timeout, the client must poll less often, but the login continues (RFC 8628, section 3.5).
      if (error instanceof openid.ClientError && error.code === 'OAUTH_TIMEOUT')
        throw new ClusterError('ERR_RATE_LIMIT', 'the provider has not responded in time. Slow down')
      throw this.#failure(error)
    }
    if (jwt === undefined)
      throw unauthorized('the provider returned no ID token. Allow the scope "openid" for the client')
    return jwt
  }

  /**
   * Refuses a JWT that another client has obtained, and that only lists one of ours among its audiences (OpenID Connect
   * Core 1.0, section 3.1.3.7). Any client may request a JWT for the configured `audience`.
   */
  #checkParty({ aud, azp }: jose.JWTPayload): void {
    const { audience, clientId, deviceClientId } = this.config
    if (!Array.isArray(aud) || (audience !== '' && aud.includes(audience))) return
    const isOurs = (id: unknown): boolean => id !== '' && (id === clientId || id === deviceClientId)
    if (aud.every(isOurs) || isOurs(azp)) return
    throw unauthorized('the JWT was issued to another client. To accept such JWTs, set audience in access.oidc')
  }

  /**
   * Sends a request that authenticates the client. The metadata lists the methods of all clients, but providers such as
   * Authelia accept only the one that a client has registered (OpenID Connect Core 1.0, section 9).
   */
  async #send<T>(flow: Flow, request: (client: openid.Configuration) => Promise<T>): Promise<T> {
    const wasBasic = this.#needsBasic.has(flow)
    const client = await this.#client(flow, wasBasic)
    try {
      return await request(client)
    } catch (error) {
      const methods = client.serverMetadata().token_endpoint_auth_methods_supported ?? []
      const hasChoice = methods.includes('client_secret_post') && methods.includes('client_secret_basic')
      if (oauthCode(error) !== 'invalid_client' || !hasChoice || this.#credentials(flow).secret === '') throw error
      if (wasBasic) this.#needsBasic.delete(flow)
      else this.#needsBasic.add(flow)
      return request(await this.#client(flow, !wasBasic))
    }
  }

  #credentials(flow: Flow): { id: string; secret: string } {
    const { clientId, clientSecret, deviceClientId, deviceClientSecret } = this.config
    const isSeparate = flow === 'device' && deviceClientId !== ''
    return isSeparate ? { id: deviceClientId, secret: deviceClientSecret } : { id: clientId, secret: clientSecret }
  }

  /** The parameters that start any flow. */
  async #parameters(codeVerifier: string): Promise<Record<string, string>> {
    return {
      scope: this.config.scopes.join(' '),
      code_challenge: await openid.calculatePKCECodeChallenge(codeVerifier),
      code_challenge_method: 'S256'
    }
  }

  /** jose caches the keys for 10 minutes. An unknown key ID reloads them at most every 30 seconds. */
  readonly #key: jose.JWTVerifyGetKey = async (header, token) => {
    const metadata = this.#keys === undefined ? await this.#discover() : undefined
    try {
      this.#keys ??= jose.createRemoteJWKSet(new URL(metadata?.jwks_uri ?? ''), {
        timeoutDuration: 1000 * REQUEST_TIMEOUT,
        [jose.customFetch]: this.#fetch
      })
      return await this.#keys(header, token)
    } catch (error) {
      const { JWKSNoMatchingKey, JWKSMultipleMatchingKeys } = jose.errors
      if (error instanceof JWKSNoMatchingKey || error instanceof JWKSMultipleMatchingKeys) throw error
      throw this.#unavailable(error)
    }
  }

  async #client(flow: Flow, needsBasic = false): Promise<openid.Configuration> {
    const { issuer } = this.config
    const metadata = await this.#discover()
    // The issuer must match exactly. The library tolerates some differences, but the ID token would then be rejected
    // after the person has logged in.
    if (metadata.issuer !== issuer) throw this.#wrongIssuer(metadata.issuer)
    const { id, secret } = this.#credentials(flow)
    const options = { [openid.clockTolerance]: CLOCK_TOLERANCE }
    const client = new openid.Configuration(metadata, id, options, this.#authentication(metadata, secret, needsBasic))
    client.timeout = REQUEST_TIMEOUT
    client[openid.customFetch] = this.#fetch
    if (issuer.startsWith('http:')) openid.allowInsecureRequests(client)
    return client
  }

  #authentication(metadata: openid.ServerMetadata, secret: string, needsBasic: boolean): openid.ClientAuth {
    if (secret === '') return openid.None()
    // OpenID Connect Discovery 1.0, section 3, defines this default.
    const methods = metadata.token_endpoint_auth_methods_supported ?? ['client_secret_basic']
    // Providers disagree on whether the credentials in a Basic header are percent-encoded, so POST is preferred.
    if (methods.includes('client_secret_post') && !needsBasic) return openid.ClientSecretPost(secret)
    if (methods.includes('client_secret_basic')) return openid.ClientSecretBasic(secret)
    throw this.#unavailable(
      'it supports neither client_secret_post nor client_secret_basic',
      'Register a public client, and remove the secret from access.oidc'
    )
  }

  #discover(): Promise<openid.ServerMetadata> {
    const { issuer, audience, clientId } = this.config
    return (this.#metadata ??= openid
      .discovery(new URL(issuer), clientId || audience, undefined, openid.None(), {
        timeout: REQUEST_TIMEOUT,
        execute: issuer.startsWith('http:') ? [openid.allowInsecureRequests] : [],
        [openid.customFetch]: this.#fetch
      })
      .then((client): openid.ServerMetadata => client.serverMetadata())
      .catch((error: unknown) => {
        this.#metadata = undefined
        const named = issuerInMetadata(error)
        throw named === undefined ? this.#unavailable(error) : this.#wrongIssuer(named)
      }))
  }

  /** Converts the error of a step of a flow. */
  #failure(error: unknown): ClusterError {
    if (error instanceof ClusterError) return error
    if (error instanceof openid.AuthorizationResponseError || error instanceof openid.ResponseBodyError) {
      const { error: code, error_description: description } = error
      let text = typeof description === 'string' ? `${code}: ${description}` : code
      // The caller is anonymous, and a provider may repeat the request in its error.
      for (const secret of [this.config.clientSecret, this.config.deviceClientSecret]) {
        if (secret !== '') text = text.replace(inAnyEncoding(secret), 'REDACTED')
      }
      text = text.replace(/\bBasic [\w+/]{16,}=*/g, 'Basic REDACTED')
      if (['server_error', 'temporarily_unavailable'].includes(code)) return this.#unavailable(quoted(text))
      return unauthorized(`the provider refused the login with ${quoted(text)}. ${FIXES.get(code) ?? 'Log in again'}`)
    }
    if (error instanceof openid.ClientError && error.code === 'OAUTH_INVALID_RESPONSE') {
      return unauthorized(`the login is invalid: ${causeOf(error)}. Log in again`)
    }
    const status = error instanceof Error && error.cause instanceof Response ? ` (status ${error.cause.status})` : ''
    return this.#unavailable(causeOf(error) + status)
  }

  #wrongIssuer(named: string): ClusterError {
    return this.#unavailable(`its metadata has the issuer ${quoted(named)}`, 'Set issuer in access.oidc to that value')
  }

  #unavailable(error: unknown, fix = 'Retry later'): ClusterError {
    const message = `cannot use the provider ${this.config.issuer}: ${causeOf(error)}. ${fix}`
    return new ClusterError('ERR_OIDC_PROVIDER', message)
  }
}

function oauthCode(error: unknown): string | undefined {
  return error instanceof openid.ResponseBodyError ? error.error : undefined
}

/** The issuer in the metadata, if the discovery failed because it is not the expected one. */
function issuerInMetadata(error: unknown): string | undefined {
  if (!(error instanceof openid.ClientError) || error.code !== 'OAUTH_JSON_ATTRIBUTE_COMPARISON_FAILED')
    return undefined
  return (error.cause as { body?: { issuer?: string } } | undefined)?.body?.issuer
}

/**
 * Matches a text with any of its characters percent-encoded. Forms, URLs and Basic headers encode different characters.
 */
function inAnyEncoding(text: string): RegExp {
  const characters = Array.from(text, (character) => {
    const encoded = Buffer.from(character).toString('hex').replace(/../g, '%$&')
    const literal = character === ' ' ? '[ +]' : character.replace(/[\\^$.*+?()[\]{}|]/, '\\$&')
    return `(?:${encoded}|${literal})`
  })
  return new RegExp(characters.join(''), 'gi')
}

/** Makes text of a provider or of a client safe for a terminal and a log. */
function quoted(text: string): string {
  return quote(plainLine(text).slice(0, MAX_QUOTED))
}

function jwtProblem(error: unknown): string {
  const { JWTExpired, JWTClaimValidationFailed } = jose.errors
  const clock = `the clock of this peer, which shows ${new Date().toISOString()}`
  if (error instanceof JWTExpired) return `the JWT has expired. Request a new one, or check ${clock}`
  const claim = error instanceof JWTClaimValidationFailed ? error.claim : undefined
  if (claim === 'nbf') return `the JWT is not valid yet. Check ${clock}`
  if (claim === 'aud') return 'the JWT has the wrong audience. Request one for the audience in access.oidc'
  return `the JWT is invalid: ${causeOf(error)}`
}

/**
 * Returns the message of the innermost cause, because the libraries and `fetch` wrap the specific error in generic
 * errors.
 */
function causeOf(error: unknown): string {
  const inner = error instanceof Error && error.cause instanceof Error ? causeOf(error.cause) : ''
  return inner || plainLine(messageOf(error))
}

function unauthorized(reason: string): ClusterError {
  return new ClusterError('ERR_LOGIN_FAILED', `unauthorized: ${reason}`)
}
