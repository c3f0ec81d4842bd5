import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Endpoint } from '@ipfs-cluster/client'

const LOOKUP_TIMEOUT = 30_000

/**
 * Resolves a host name to an endpoint for each of its addresses. Each one keeps the name for the `Host` header, and
 * falls back to the other IP version, which this machine or its network may lack.
 */
export async function resolveEndpoint(endpoint: Endpoint): Promise<Endpoint[]> {
  const { lookup } = await import('node:dns/promises')
  const { host, family = 0 } = endpoint
  try {
    const found = await withTimeout(lookup(host, { all: true, family }), host)
    return found.map((first) => {
      const fallback = found.find((other) => other.family !== first.family)
      return { ...endpoint, addresses: fallback === undefined ? [first.address] : [first.address, fallback.address] }
    })
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code
    const reason = code === 'ENOTFOUND' || code === 'EAI_NODATA' ? 'no such host' : (error as Error).message
    throw ExitError.during('creating configs', new Error(`lookup ${host}: ${reason}`, { cause: error }))
  }
}

async function withTimeout<T>(work: Promise<T>, host: string): Promise<T> {
  let timer: NodeJS.Timeout | undefined
  const limit = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`lookup of ${host} took too long`)), LOOKUP_TIMEOUT)
  })
  try {
    return await Promise.race([work, limit])
  } finally {
    clearTimeout(timer)
  }
}
