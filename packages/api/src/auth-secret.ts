/**
 * Converts an `AuthSecret` of Kubo's `API.Authorizations` to the value of the `Authorization` header.
 *
 * @param secret - `bearer:TOKEN`, `basic:USER:PASSWORD`, `basic:BASE64`, or a token without a colon
 * @returns undefined for any other text, and for a token that a header cannot carry
 */
export function authorizationOf(secret: string): string | undefined {
  const [, type, value = ''] = /^(bearer|basic):(.+)$/.exec(secret.includes(':') ? secret : `bearer:${secret}`) ?? []
  if (type === 'basic' && value.includes(':')) {
    return `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(value)))}`
  }
  return /^[ -~]+$/.test(value) ? `${type === 'basic' ? 'Basic' : 'Bearer'} ${value}` : undefined
}
