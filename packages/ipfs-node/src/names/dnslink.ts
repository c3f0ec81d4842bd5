import { Resolver } from 'node:dns/promises'
import type { AbortOptions } from '@libp2p/interface'
import { codeOf, messageOf } from '../errors.ts'
import { NameError } from './errors.ts'

/** Reads the TXT records of a domain; none if it does not exist. */
export type ResolveTxt = (domain: string, options: AbortOptions) => Promise<string[]>

const DNSLINK = /^dnslink=(\/(?:ipfs|ipns)\/[^/]+(?:\/.*)?)$/

/**
 * Resolves a domain by its [DNSLink](https://dnslink.dev/), a TXT record of `_dnslink.DOMAIN` or of the domain itself.
 *
 * @throws NameError with Kubo's message if there is none
 */
export async function resolveDnslink(
  domain: string,
  resolveTxt: ResolveTxt,
  options: AbortOptions = {}
): Promise<string> {
  const name = domain.replace(/\.$/, '')
  for (const candidate of [`_dnslink.${name}`, name]) {
    const records = await resolveTxt(candidate, options)
    const path = records.map((record) => DNSLINK.exec(record)?.[1]).find((found) => found !== undefined)
    if (path !== undefined) return path
  }
  throw new NameError(
    'missing',
    `could not resolve name: ${JSON.stringify(domain)} is missing a DNSLink record (https://docs.ipfs.tech/concepts/dnslink/)`
  )
}

/** Codes of DNS errors that mean that there are no records. */
const NO_RECORDS = ['ENODATA', 'ENOTFOUND']

/** @param servers - addresses of DNS servers, such as `1.2.3.4` or `1.2.3.4:53`; by default those of the system */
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
