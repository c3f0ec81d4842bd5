import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { serve } from '@ipfs-cluster/testing/client/server'
import type { Answer } from '@ipfs-cluster/testing/client/server'
import { describe, expect, it } from '@jest/globals'
import { parseEndpoint } from '../../src/index.ts'
import type { Endpoint, Transport } from '../../src/index.ts'
import { socketTransport, undiciTransport } from '../../src/node.ts'
import type { TlsTrust } from '../../src/transport/socket/connect.ts'

type Open = (init: { endpoint: Endpoint; tls?: TlsTrust }) => Transport

/** Key and self-signed certificate for localhost and 127.0.0.1. */
const pem = await readFile(join(import.meta.dirname, '../fixtures/tls.pem'), 'utf8')
const GET = { method: 'GET', path: '/', headers: {} } as const

describe.each<[string, Open]>([
  ['socket', socketTransport],
  ['undici', undiciTransport]
])('TLS of transport %s', (_, open) => {
  it('accepts a trusted certificate, or any on request', async () => {
    await using server = await serve((request, response) => response.end(request.headers.host), pem)
    for (const tls of [{ ca: pem }, { extraCa: pem }, { rejectUnauthorized: false }]) {
      for (const host of [server.host, `/dns4/localhost/tcp/${server.port}`]) {
        const transport = open({ endpoint: parseEndpoint(host, { tls: true }), tls })
        const response = await transport.request(GET)
        expect(response.status).toBe(200)
        for await (const _ of response.body);
        await transport.close()
      }
    }
  })

  it('follows a redirect with its credentials to HTTPS, and without them to HTTP', async () => {
    const tell: Answer = (request, response) => response.end(`${request.method} ${request.headers.authorization}`)
    const lead = (to: string, port: () => number): Answer => {
      return (_, response) => response.writeHead(308, { location: `${to}://127.0.0.1:${port()}/x` }).end()
    }
    await using secure = await serve((request, response) => {
      if (request.url === '/x') tell(request, response)
      else lead('http', () => plain.port)(request, response)
    }, pem)
    await using plain = await serve((request, response) => {
      if (request.url === '/x') tell(request, response)
      else lead('https', () => secure.port)(request, response)
    })
    const ask = async (host: string): Promise<string> => {
      const transport = open({ endpoint: parseEndpoint(host), tls: { ca: pem } })
      const response = await transport.request({ method: 'DELETE', path: '/', headers: { authorization: 'me' } })
      let text = ''
      for await (const part of response.body) text += Buffer.from(part).toString()
      await transport.close()
      return text
    }
    expect(await ask(plain.host)).toBe('DELETE me')
    expect(await ask(`${secure.host}/https`)).toBe('DELETE undefined')
  })

  it('refuses an untrusted certificate', async () => {
    await using server = await serve((_, response) => response.end(), pem)
    const transport = open({ endpoint: parseEndpoint(`${server.host}/https`) })
    await expect(transport.request(GET)).rejects.toMatchObject({
      code: 'ERR_TLS',
      message: expect.stringContaining(
        'tls: failed to verify certificate: x509: certificate signed by unknown authority'
      )
    })
    await transport.close()
  })

  it('recognises a server that speaks plain HTTP', async () => {
    await using server = await serve((_, response) => response.end())
    const transport = open({ endpoint: parseEndpoint(server.host, { tls: true }) })
    await expect(transport.request(GET)).rejects.toMatchObject({
      code: 'ERR_TLS',
      message: `Get "https://127.0.0.1:${server.port}/": http: server gave HTTP response to HTTPS client`
    })
    await transport.close()
  })
})
