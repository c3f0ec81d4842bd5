import { readText } from '../routing/body.ts'
import type { BodySource } from '../routing/body.ts'

/** Bytes of a form with a token. Its sender is not authenticated yet. */
const MAX_FORM = 4096

/**
 * Turns the field `access_token` of a form (RFC 6750, section 2.2) into the `Authorization` header. A form that is too large or
 * incomplete has no token.
 */
export async function importFormToken(request: BodySource): Promise<void> {
  const token = new URLSearchParams(await readText(request, MAX_FORM).catch(() => '')).get('access_token')
  if (token !== null) request.raw.headers.authorization = `Bearer ${token}`
}
