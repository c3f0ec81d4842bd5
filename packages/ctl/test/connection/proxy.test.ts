import { createServer } from 'node:http'
import type { Server } from 'node:http'
import { connect } from 'node:net'
import type { AddressInfo } from 'node:net'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { parseEndpoint } from '@ipfs-cluster/client'
import { proxyServerFor } from '../../src/connection/proxy.ts'
import { run } from '../run.ts'

/** Unused address (RFC 5737), which only the proxy can serve. */
const UNUSED = '/ip4/192.0.2.1/tcp/9094'

describe('a proxy', () => {
  const requests: string[] = []
  let proxy: Server
  let url: string

  beforeAll(async () => {
    proxy = createServer((request, response) => {
      requests.push(
        `${request.method} ${request.url} ${request.headers.host} ${request.headers['proxy-authorization']}`
      )
      response.end('{"version":"by proxy"}')
    })
    proxy.on('connect', (request, socket) => {
      requests.push(`CONNECT ${request.url}`)
      // Connects to this server for every host. It does not use TLS.
      const { port } = proxy.address() as AddressInfo
      const behind = connect(port, '127.0.0.1', () => socket.write('HTTP/1.1 200 OK\r\n\r\n'))
      behind.on('error', () => socket.destroy()).on('close', () => socket.destroy())
      socket.on('error', () => behind.destroy()).on('close', () => behind.destroy())
      socket.pipe(behind).pipe(socket)
    })
    await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve))
    url = `127.0.0.1:${(proxy.address() as AddressInfo).port}`
  })
  afterAll(() => new Promise((resolve) => proxy.close(resolve)))

  it('gets requests to other machines', async () => {
    requests.length = 0
    const outcome = await run(['--host', UNUSED, 'version'], { HTTP_PROXY: `http://me:p%40ss@${url}` })
    expect(outcome).toEqual({ status: 0, stdout: 'by proxy\n', stderr: '' })
    const credentials = `Basic ${Buffer.from('me:p@ss').toString('base64')}`
    expect(requests).toEqual([`GET http://192.0.2.1:9094/version 192.0.2.1:9094 ${credentials}`])
  })

  it('opens a tunnel for https', async () => {
    requests.length = 0
    const { status, stdout } = await run(['--https', '--host', UNUSED, 'version'], { https_proxy: url })
    expect(status).toBe(1)
    expect(stdout).toContain('http: server gave HTTP response to HTTPS client')
    expect(requests).toEqual(['CONNECT 192.0.2.1:9094'])
  })

  it('is named in the error if it does not respond', async () => {
    const { status, stdout } = await run(['--host', UNUSED, 'version'], { http_proxy: '127.0.0.1:1' })
    expect(status).toBe(1)
    expect(stdout).toContain('dial tcp 127.0.0.1:1: connect: connection refused')
  })

  it('must be an HTTP proxy; the error does not contain the password', async () => {
    const { status, stderr } = await run(['--host', UNUSED, 'version'], { HTTP_PROXY: 'socks5://me:secret@x:1' })
    expect(status).toBe(1)
    expect(stderr).toMatch(/^error creating API client: cannot use the proxy socks5:\/\/REDACTED@x:1 in HTTP_PROXY: /)
  })
})

describe('proxyServerFor', () => {
  it.each<[host: string, isProxied: boolean]>([
    ['/ip6/::1/tcp/1', false],
    ['/unix/run/x.sock', false],
    ['/ip6/2001:db8::1/tcp/1', true],
    ['/dns4/example.org/tcp/1', false],
    ['/dns4/example.org/tcp/2', true]
  ])('%s: %j', (host, isProxied) => {
    const found = proxyServerFor(parseEndpoint(host), { HTTP_PROXY: 'proxy:3128', NO_PROXY: 'example.org:1' })
    expect(found?.endpoint.host).toBe(isProxied ? 'proxy' : undefined)
  })
})
