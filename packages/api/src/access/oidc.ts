import { isLoopback } from '../identifiers/multiaddr.ts'
import { integer, list, text } from '../json/codec.ts'
import { field, storedStruct, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** An OpenID Connect provider that people can log in with. */
export interface OidcProvider extends Infer<typeof OidcProvider> {}
export const OidcProvider = struct('OidcProvider', {
  /** Issuer URL. */
  issuer: field('issuer', text),
  /** ID of the client that represents the cluster. */
  clientId: field('client_id', text),
  /** OAuth scopes to request. */
  scopes: field('scopes', list(text))
})

/** A request to exchange a JWT for a token. */
export interface TokenExchange extends Infer<typeof TokenExchange> {}
export const TokenExchange = struct('TokenExchange', {
  /** A JWT from an issuer in `access.oidc`, such as an ID token. */
  jwt: field('jwt', text)
})

/** A request to start a login in a browser. */
export interface OidcStart extends Infer<typeof OidcStart> {}
export const OidcStart = struct('OidcStart', {
  /** Issuer URL of the provider. */
  issuer: field('issuer', text),
  /** URL that the provider returns the browser to. It must be registered with the provider. */
  redirectUri: field('redirect_uri', text)
})

/** A login in progress. The browser stores it, so that any peer can complete the login. */
export interface OidcLogin extends Infer<typeof OidcLogin> {}
export const OidcLogin = struct('OidcLogin', {
  /** Issuer URL of the provider. */
  issuer: field('issuer', text),
  /** In a response, the URL to open. In a request, the URL that the provider redirected to, with its query. */
  url: field('url', text),
  /** Random value that ties the redirect to this login. */
  state: field('state', text),
  /** PKCE code verifier. Keep it secret. */
  codeVerifier: field('code_verifier', text)
})

/** A request to start a login on a device without a browser. */
export interface OidcDeviceStart extends Infer<typeof OidcDeviceStart> {}
export const OidcDeviceStart = struct('OidcDeviceStart', {
  /** Issuer URL of the provider. */
  issuer: field('issuer', text)
})

/**
 * A login with the device flow (RFC 8628) in progress. The client stores it, so that any peer can complete the login.
 */
export interface OidcDeviceLogin extends Infer<typeof OidcDeviceLogin> {}
export const OidcDeviceLogin = struct('OidcDeviceLogin', {
  /** Issuer URL of the provider. */
  issuer: field('issuer', text),
  /** URL for the person to open. */
  url: field('url', text),
  /** Code for the person to enter or confirm. */
  userCode: field('user_code', text),
  /** Code that identifies the login. Keep it secret. */
  deviceCode: field('device_code', text),
  /** PKCE code verifier. Keep it secret. */
  codeVerifier: field('code_verifier', text),
  /** Seconds to wait before each attempt to complete the login. */
  interval: field('interval', integer),
  /** Seconds from the start of the login until the codes expire. */
  expiresIn: field('expires_in', integer)
})

/** The personal account of an OpenID Connect identity. */
export interface IdentityRecord extends Infer<typeof IdentityRecord> {}
export const IdentityRecord = storedStruct('IdentityRecord', {
  /** The claim `iss`. */
  issuer: field('issuer', text),
  /** The claim `sub`. */
  subject: field('subject', text),
  /** Name of the user. */
  user: field('user', text)
})

/** True for an HTTPS URL, and for an HTTP URL with a loopback host. */
export function isSecureUrl(url: string): boolean {
  const { protocol, hostname = '' } = URL.parse(url) ?? {}
  return protocol === 'https:' || (protocol === 'http:' && isLoopback(hostname.replace(/^\[|\]$/g, '')))
}
