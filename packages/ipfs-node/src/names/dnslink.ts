import { Resolver } from 'node:dns/promises'
import type { AbortOptions } from '@libp2p/interface'
import { parsePath } from '@ipfs-cluster/dag/read'
import { codeOf, messageOf } from '../errors.ts'
import { NameError } from './errors.ts'

/** Reads the TXT records of a domain. The list is empty if the domain does not exist. */
export type ResolveTxt = (domain: string, options: AbortOptions) => Promise<string[]>

/**
 * Resolves a domain by its [DNSLink](https://dnslink.dev/), a TXT record of `_dnslink.DOMAIN`.
 *
 * @throws NameError with Kubo's message if the domain publishes no DNSLink, or more than one
 */
export async function resolveDnslink(
  domain: string,
  resolveTxt: ResolveTxt,
  options: AbortOptions = {}
): Promise<string> {
  const name = `_dnslink.${domain.replace(/\.$/, '')}`
  const [path, ...others] = (await resolveTxt(name, options)).flatMap(parseRecord)
  const failure = `DNSLink lookup for "${name}." failed: could not resolve name: DNSLink lookup`
  if (path === undefined)
    throw new NameError('missing', `${failure} could not find a TXT record (https://docs.ipfs.tech/concepts/dnslink/)`)
  // Several records are an error. DNS returns them in any order, so the name would alternate between them.
  if (others.length > 0)
    throw new NameError(
      'failed',
      `${failure} returned more than one IPFS content path. Remove the duplicate TXT records`
    )
  return path
}

/**
 * Parses a TXT record. As in Kubo, `dnslink=` and `/ipfs/` are optional.
 *
 * @returns no path for an unrelated or malformed record
 */
function parseRecord(record: string): string[] {
  const value = record.replace(/^dnslink=/, '')
  if (/^\/ipns\/[^/]/.test(value)) return [value]
  const path = value.includes('/') ? value : `/ipfs/${value}`
  try {
    parsePath(path)
    return path.startsWith('/ipfs/') ? [path] : []
  } catch {
    return []
  }
}

/** Codes of DNS errors that mean that there are no records. */
const NO_RECORDS = ['ENODATA', 'ENOTFOUND']

/** @param servers - addresses of DNS servers, such as `1.2.3.4` or `1.2.3.4:53`; by default, the system's servers */
export function txtResolver(servers?: readonly string[]): ResolveTxt {
  return async (domain, { signal }) => {
    const resolver = new Resolver()
    if (servers !== undefined) resolver.setServers(servers)
    const cancel = (): void => resolver.cancel()
    signal?.addEventListener('abort', cancel, { once: true })
    try {
      const records = await resolver.resolveTxt(domain)
      return records.map((parts) => parts.join(''))
    } catch (err) {
      signal?.throwIfAborted()
      if (NO_RECORDS.includes(codeOf(err) ?? '')) return []
      throw new NameError('failed', `could not resolve name: ${messageOf(err)}`, { cause: err })
    } finally {
      signal?.removeEventListener('abort', cancel)
    }
  }
}
