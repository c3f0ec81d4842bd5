import { escapeControls, isSecureUrl } from '@ipfs-cluster/api'
import type { OidcProvider } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { TextSink } from '@ipfs-cluster/cli-kit'
import * as openid from 'openid-client'

/**
 * Logs in with the device authorization grant (RFC 8628). Waits until the person confirms, or the code expires.
 *
 * @returns the ID token, because the access token is often opaque
 * @throws ExitError
 */
export async function deviceFlow({ issuer, clientId, scopes }: OidcProvider, prompt: TextSink): Promise<string> {
  try {
    if (!isSecureUrl(issuer)) throw new Error('the issuer is not an HTTPS URL')
    const execute = issuer.startsWith('http:') ? [openid.allowInsecureRequests] : []
    const client = await openid.discovery(new URL(issuer), clientId, undefined, openid.None(), { execute })
    const device = await openid.initiateDeviceAuthorization(client, { scope: scopes.join(' ') })
    const url = escapeControls(device.verification_uri_complete ?? device.verification_uri)
    prompt.write(`Open ${url} in a browser.\nEnter or confirm the code ${escapeControls(device.user_code)}.\n`)
    const { id_token: jwt } = await openid.pollDeviceAuthorizationGrant(client, device)
    if (jwt === undefined) throw new Error('the provider returned no ID token')
    return jwt
  } catch (error) {
    throw new ExitError(escapeControls(`error logging in with ${issuer}: ${reasonOf(error)}`), 1, {
      cause: error,
      hints: ['Log in again. The provider must be reachable, and must allow the device flow for a public client.']
    })
  }
}

function reasonOf(error: unknown): string {
  if (error instanceof openid.ResponseBodyError) return error.error_description ?? error.error
  if (!(error instanceof Error)) return String(error)
  return (error.cause instanceof Error && reasonOf(error.cause)) || error.message
}
