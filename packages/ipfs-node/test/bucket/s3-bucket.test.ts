/** Responses that the S3 API allows, or that a proxy sends, and that the services of the system tests do not produce. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { IncomingHttpHeaders } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it, jest } from '@jest/globals'
import { S3Bucket } from '../../src/bucket/s3-bucket.ts'

type Canned = readonly [status: number, body: string, headers?: Record<string, string>]

const failure = (code: string): string => `<?xml version="1.0"?>\n<Error><Code>${code}</Code></Error>\n`
const listing = (key: string, more = ''): string =>
  `<ListBucketResult><Contents><Key>node/${key}</Key></Contents>${more}</ListBucketResult>`
const WEB_PAGE: Canned = [200, '<!doctype html><html><body>Maintenance</body></html>', { 'content-type': 'text/html' }]
const TRUNCATED = '<IsTruncated>true</IsTruncated>'

/** Serves the responses in turn after the probe of the URL, and repeats the last one. */
async function serve(...responses: Canned[]): Promise<{ bucket: S3Bucket; requests: IncomingHttpHeaders[] }> {
  const requests: IncomingHttpHeaders[] = []
  const server = createServer((request, response) => {
    if (request.url!.includes('max-keys=1')) return void response.end(listing('a'))
    const [status, body, headers] = responses[requests.length] ?? responses.at(-1)!
    requests.push({ ...request.headers, url: request.url })
    request.resume().on('end', () => response.writeHead(status, headers).end(body))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const credentials = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'key', AWS_SESSION_TOKEN: 'session' }
  const replaced = jest.replaceProperty(process, 'env', { ...credentials, AWS_MAX_ATTEMPTS: '2' })
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const bucket = new S3Bucket({ bucket: 'blocks', prefix: 'node', endpoint }, () => {})
  after(async () => {
    bucket.close()
    replaced.restore()
    server.close().closeAllConnections()
  })
  return { bucket, requests }
}

describe('a listing', () => {
  it('continues with an opaque token, also after an empty page', async () => {
    const more = `${TRUNCATED}<NextContinuationToken>1/a+b=</NextContinuationToken>`
    const empty = `<ListBucketResult>${more}</ListBucketResult>`
    const { bucket, requests } = await serve([200, listing('a', more)], [200, empty], [200, listing('b')])
    expect(await Array.fromAsync(bucket.list())).toEqual(['a', 'b'])
    expect(requests[1]!['url']).toContain('continuation-token=1%2Fa%2Bb%3D')
  })

  it.each<[string, Canned, string]>([
    ['a web page', WEB_PAGE, 'NotABucketListing'],
    ['an empty body', [200, ''], 'NotABucketListing'],
    ['a part of a document', [200, listing('a').slice(0, -19)], 'NotABucketListing'],
    ['an error', [200, failure('InternalError')], 'InternalError'],
    ['more keys, but no token', [200, listing('a', TRUNCATED)], 'supports ListObjectsV2']
  ])('fails if status 200 comes with %s', async (_name, response, message) => {
    const { bucket } = await serve(response)
    await expect(Array.fromAsync(bucket.list())).rejects.toThrow(message)
  })
})

describe('an upload', () => {
  it.each<[string, Canned, string]>([
    ['a web page', WEB_PAGE, 'WebPage'],
    ['an error with status 200', [200, failure('InternalError')], 'InternalError'],
    ['a redirect', [301, failure('PermanentRedirect')], 'Set ipfs_node.s3.region']
  ])('fails with %s', async (_name, response, message) => {
    const { bucket } = await serve(response)
    await expect(bucket.put('a', Buffer.from('block'))).rejects.toThrow(message)
  })

  it.each<[string, Canned]>([
    ['throttling', [503, failure('SlowDown')]],
    ['status 408', [408, '']],
    ['an error with status 200', [200, failure('InternalError')]]
  ])('is repeated after %s', async (_name, response) => {
    const { bucket, requests } = await serve(response, [200, ''])
    await bucket.put('a', Buffer.from('block'))
    expect(requests).toMatchObject(
      Array(2).fill({ 'x-amz-security-token': 'session', 'content-md5': expect.any(String) })
    )
  })

  it('is signed with the time of the service after clock skew', async () => {
    const date = 'Mon, 01 Jan 2001 00:00:00 GMT'
    const { bucket, requests } = await serve([403, failure('RequestTimeTooSkewed'), { date }], [200, ''])
    await bucket.put('a', Buffer.from('block'))
    expect(requests[1]!['x-amz-date']).toMatch(/^200[01]/)
  })
})

describe('a read', () => {
  it.each<[string, Canned]>([
    ['the range', [206, '345', { 'content-range': 'bytes 3-5/10' }]],
    ['the whole object', [200, '0123456789']]
  ])('returns the range if the service sends %s', async (_name, response) => {
    const { bucket } = await serve(response)
    expect(String(await bucket.get('a', { offset: 3, length: 3 }))).toBe('345')
  })

  it.each<[string, Canned, string]>([
    ['a web page', WEB_PAGE, 'WebPage'],
    ['status 404 from a proxy', [404, ''], 'cannot read a'],
    ['an archived object', [403, failure('InvalidObjectState')], 'The object is archived']
  ])('reports neither damage nor a missing object for %s', async (_name, response, message) => {
    const { bucket } = await serve(response)
    await expect(bucket.get('a', { length: 3 })).rejects.toThrow(message)
  })
})
