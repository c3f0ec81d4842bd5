/** The endpoint does not resolve, so a request succeeds only through the proxy. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { after } from '@ipfs-cluster/testing/ipfs-node/support'
import { expect, it, jest } from '@jest/globals'
import { S3Bucket } from '../../src/bucket/s3-bucket.ts'

function bucketBehind(proxy: string, scheme = 'http'): S3Bucket {
  const env = { HTTP_PROXY: proxy, HTTPS_PROXY: proxy, AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'key' }
  const replaced = jest.replaceProperty(process, 'env', { ...env, AWS_MAX_ATTEMPTS: '1' })
  const endpoint = `${scheme}://s3.example.test`
  const bucket = new S3Bucket({ bucket: 'blocks', prefix: 'node', endpoint, cacheSize: 0 }, () => {})
  after(async () => {
    bucket.close()
    replaced.restore()
  })
  return bucket
}

it('uploads a large object through the proxy', async () => {
  const uploads: number[] = []
  const proxy = createServer((request, response) => {
    void buffer(request).then(({ length }) => {
      if (request.method === 'PUT') uploads.push(length)
      response.end(request.method === 'PUT' ? '' : '<ListBucketResult/>')
    })
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  after(async () => proxy.close().closeAllConnections())
  await bucketBehind(`127.0.0.1:${(proxy.address() as AddressInfo).port}`).put('a.car', Buffer.alloc(3 << 20))
  expect(uploads).toEqual([3 << 20])
})

it.each([
  ['http', 'http://me:secret@127.0.0.1:1', 'Check the proxy 127.0.0.1:1 in HTTP_PROXY'],
  ['https', 'http://me:secret@127.0.0.1:1', 'Check the proxy 127.0.0.1:1 in HTTPS_PROXY'],
  ['http', 'socks5://me:secret@127.0.0.1:1', 'in HTTP_PROXY: only HTTP proxies']
])('names the variable if a request over %s cannot use %s', async (scheme, proxy, advice) => {
  const upload = bucketBehind(proxy, scheme).put('a.car', Buffer.alloc(1))
  await expect(upload).rejects.toThrow(new RegExp(`^(?!.*secret).*${advice}`))
})
