import { isSecureUrl } from '@ipfs-cluster/api'

/** Largest response in bytes. A key set is only a few kilobytes. */
const MAX_BYTES = 1024 * 1024

/** Milliseconds for which a failed download is not repeated. */
const RETRY_DELAY = 5000

/**
 * Creates the `fetch` for one provider. Anonymous clients cause these requests, and the libraries neither limit the
 * size of a response nor back off after a failure.
 */
export function providerFetch(): (url: string, init: object) => Promise<Response> {
  let failure: { error: unknown; at: number } | undefined
  return async (url, init: RequestInit) => {
    // Only GET requests back off. A client can make the redemption of a code fail, which must not affect other clients.
    if (init.method !== 'GET') return boundedFetch(url, init)
    if (failure !== undefined && performance.now() - failure.at < RETRY_DELAY) throw failure.error
    try {
      const response = await boundedFetch(url, init)
      if (!response.ok) throw new Error(`${url} responded with status ${response.status}`)
      return response
    } catch (error) {
      failure = { error, at: performance.now() }
      throw error
    }
  }
}

async function boundedFetch(url: string, init: RequestInit): Promise<Response> {
  if (!isSecureUrl(url)) throw new Error(`${url} is not an HTTPS URL`)
  const response = await fetch(url, init)
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
    size += chunk.length
    if (size > MAX_BYTES) throw new Error(`${url} sent more than ${MAX_BYTES} bytes`)
    chunks.push(chunk)
  }
  return new Response(Buffer.concat(chunks), response)
}
