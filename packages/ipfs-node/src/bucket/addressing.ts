import { isIP } from 'node:net'

/**
 * Lists the URLs at which a custom endpoint may serve a bucket, in the order in which to try them. The path style is
 * first, because it needs neither a wildcard DNS record nor a wildcard certificate.
 */
export function bucketUrls(endpoint: string, bucket: string): string[] {
  const { protocol, host, hostname, pathname } = new URL(endpoint)
  const path = pathname.replace(/\/+$/, '')
  const base = `${protocol}//${host}${path}`
  const urls = [`${base}/${bucket}`]
  // The consoles of providers show the URL of the bucket, which is easily taken for the endpoint, so such an endpoint
  // is tried unchanged too.
  if (path.endsWith(`/${bucket}`) || host.startsWith(`${bucket}.`)) urls.push(base)
  const isAddress = isIP(hostname.replace(/^\[|\]$/g, '')) !== 0
  // The bucket goes into the hostname only if it is lowercase. A hostname loses capital letters, and could then name
  // another bucket.
  if (!isAddress && /^[a-z\d][a-z\d.-]*[a-z\d]$/.test(bucket)) urls.push(`${protocol}//${bucket}.${host}${path}`)
  return urls
}
