import { ClusterError, isSecureUrl, quote } from '@ipfs-cluster/api'
import type { OidcLogin } from '@ipfs-cluster/api'
import type { OidcIssuerConfig } from '@ipfs-cluster/config'
import { messageOf, plainLine } from '@ipfs-cluster/runtime'
import * as jose from 'jose'
import * as openid from 'openid-client'
import { providerFetch } from './provider-fetch.ts'
import type { Claims } from './rules.ts'

/** Only asymmetric algorithms. With HMAC, the public key would be enough to sign. */
const ALGORITHMS = ['RS', 'PS', 'ES']
  .flatMap((family) => [256, 384, 512].map((bits) => `${family}${bits}`))
  .concat('EdDSA', 'Ed25519')

/** Seconds. */
const CLOCK_TOLERANCE = 60
const REQUEST_TIMEOUT = 5

/** The issuers that this peer trusts. Import this module lazily, because it loads the libraries. */
export class Issuers {
  readonly #issuers: ReadonlyMap<unknown, Issuer>

  constructor(configs: readonly OidcIssuerConfig[]) {
    this.#issuers = new Map(configs.map((config) => [config.issuer, new Issuer(config)]))
  }

  /**
   * Returns the issuer that must verify a JWT.
   *
   * @throws ClusterError `ERR_UNAUTHORIZED`
   */
  of(jwt: string): Issuer {
    let issuer
    try {
      issuer = this.#issuers.get(jose.decodeJwt(jwt).iss)
    } catch {
      throw unauthorized('the JWT is malformed. Send an ID token, because access tokens are often opaque')
    }
    if (issuer === undefined)
      throw unauthorized('this peer does not trust the issuer of the JWT. Add it to access.oidc')
    return issuer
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
  readonly #fetch = providerFetch()
  #client: Promise<openid.Configuration> | undefined
  #keys: jose.JWTVerifyGetKey | undefined

  constructor(config: OidcIssuerConfig) {
    this.config = config
    if (config.jwks !== null) this.#keys = jose.createLocalJWKSet(config.jwks as unknown as jose.JSONWebKeySet)
  }

  async verify(jwt: string): Promise<Claims> {
    const { issuer, audience, clientId } = this.config
    try {
      const { payload } = await jose.jwtVerify(jwt, this.#key, {
        issuer,
        audience: [audience, clientId].filter((each) => each !== ''),
        algorithms: ALGORITHMS,
        requiredClaims: ['exp'],
        clockTolerance: CLOCK_TOLERANCE
      })
      if (typeof payload.sub !== 'string' || payload.sub === '') throw new Error('missing required "sub" claim')
      return { ...payload, iss: issuer, sub: payload.sub }
    } catch (error) {
      throw error instanceof ClusterError ? error : unauthorized(jwtProblem(error))
    }
  }

  /** Starts the authorization code flow with PKCE. The provider validates the redirect URI. */
  async authorize(redirectUri: string): Promise<OidcLogin> {
    const [state, codeVerifier] = [openid.randomState(), openid.randomPKCECodeVerifier()]
    const { href: url } = openid.buildAuthorizationUrl(await this.#discover(), {
      redirect_uri: redirectUri,
      scope: this.config.scopes.join(' '),
      state,
      code_challenge: await openid.calculatePKCECodeChallenge(codeVerifier),
      code_challenge_method: 'S256'
    })
    if (!isSecureUrl(url)) throw this.#unavailable('its authorization endpoint is not an HTTPS URL')
    return { issuer: this.config.issuer, url, state, codeVerifier }
  }

  /** Redeems an authorization code, and returns the ID token. */
  async redeem({ url, state, codeVerifier }: OidcLogin): Promise<string> {
    if (!URL.canParse(url) || state === '' || codeVerifier === '') {
      throw unauthorized('the login is incomplete. Send url, state and code_verifier')
    }
    const client = await this.#discover()
    const checks = { expectedState: state, pkceCodeVerifier: codeVerifier, idTokenExpected: true }
    try {
      return (await openid.authorizationCodeGrant(client, new URL(url), checks)).id_token ?? ''
    } catch (error) {
      if (error instanceof openid.AuthorizationResponseError || error instanceof openid.ResponseBodyError) {
        throw unauthorized(`the provider refused the login with ${quote(plainLine(error.error))}. Log in again`)
      }
      if (error instanceof openid.ClientError && error.code === 'OAUTH_INVALID_RESPONSE') {
        throw unauthorized(`the login is invalid: ${causeOf(error)}. Log in again`)
      }
      throw this.#unavailable(error)
    }
  }

  /** jose caches the keys for 10 minutes. An unknown key ID reloads them at most every 30 seconds. */
  readonly #key: jose.JWTVerifyGetKey = async (header, token) => {
    const client = this.#keys === undefined ? await this.#discover() : undefined
    try {
      this.#keys ??= jose.createRemoteJWKSet(new URL(client?.serverMetadata().jwks_uri ?? ''), {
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

  #discover(): Promise<openid.Configuration> {
    const { issuer, audience, clientId } = this.config
    return (this.#client ??= openid
      .discovery(new URL(issuer), clientId || audience, { [openid.clockTolerance]: CLOCK_TOLERANCE }, openid.None(), {
        timeout: REQUEST_TIMEOUT,
        execute: issuer.startsWith('http:') ? [openid.allowInsecureRequests] : [],
        [openid.customFetch]: this.#fetch
      })
      .catch((error: unknown) => {
        this.#client = undefined
        throw this.#unavailable(error)
      }))
  }

  #unavailable(error: unknown): ClusterError {
    return new ClusterError(
      'ERR_OIDC_PROVIDER',
      `cannot use the provider ${this.config.issuer}: ${causeOf(error)}. Retry later`
    )
  }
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

/** The libraries and `fetch` wrap the specific error in generic ones. */
function causeOf(error: unknown): string {
  const inner = error instanceof Error && error.cause instanceof Error ? causeOf(error.cause) : ''
  return inner || plainLine(messageOf(error))
}

function unauthorized(reason: string): ClusterError {
  return new ClusterError('ERR_UNAUTHORIZED', `unauthorized: ${reason}`)
}
