/** Workarounds for common providers whose responses the libraries do not accept. */

const GOOGLE = 'https://accounts.google.com'

type Fetch = (url: string, init: object) => Promise<Response>

/** The values of the claim `iss` that identify an issuer. Google documents a second value. */
export function issuerForms(issuer: string): string[] {
  return issuer === GOOGLE ? [issuer, 'accounts.google.com'] : [issuer]
}

/** Rewrites the responses of the token and device endpoints to the form of RFC 6749 and RFC 8628. */
export function withStandardResponses(fetch: Fetch): Fetch {
  return async (url, init: RequestInit) => {
    const response = await fetch(url, init)
    if (init.method !== 'POST') return response
    const json: unknown = await response
      .clone()
      .json()
      .catch(() => undefined)
    if (typeof json !== 'object' || json === null) return response
    const body: Record<string, unknown> = { ...json }
    // Each error becomes a plain 400, because the library drops the text of an error that has a status other than 4xx,
    // or a WWW-Authenticate header.
    if (typeof body['error'] === 'string' && body['error'] !== '') return Response.json(body, { status: 400 })
    // Google and version 1 of Microsoft's endpoint use the name from a draft. The latter also quotes numbers.
    body['verification_uri'] ??= body['verification_url']
    if (typeof body['interval'] === 'string') body['interval'] = Number(body['interval'])
    return Response.json(body, { status: response.status })
  }
}
