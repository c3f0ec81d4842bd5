import { abortable, withDeadline } from '@ipfs-cluster/runtime'
import { readText } from '../routing/body.ts'
import type { BodySource } from '../routing/body.ts'

/** Maximum size in bytes of a form with a token. The sender is not authenticated yet. */
const MAX_FORM = 4096

/** Milliseconds within which the form must arrive. */
const FORM_TIMEOUT = 10_000

/**
 * Turns the field `access_token` of a form (RFC 6750, section 2.2) into the `Authorization` header. A form that is too
 * large, late or incomplete yields no token.
 */
export async function importFormToken(request: BodySource): Promise<void> {
  const read = (signal: AbortSignal): Promise<string> => abortable(readText(request, MAX_FORM), { signal })
  const body = await withDeadline(FORM_TIMEOUT, undefined, read).catch(() => '')
  const token = new URLSearchParams(body).get('access_token')
  if (token !== null) request.raw.headers.authorization = `Bearer ${token}`
}
