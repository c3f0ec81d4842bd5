import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { describe, expect, it } from '@jest/globals'
import { parseEndpoint } from '../../src/endpoint.ts'
import type { TransportRequest } from '../../src/transport/interface.ts'
import { socketTransport } from '../../src/transport/socket/index.ts'
import { undiciTransport } from '../../src/transport/undici.ts'

describe.each([
  ['socket', socketTransport],
  ['undici', undiciTransport]
])('the %s transport, if the server closes each reused connection with status 408,', (_name, open) => {
  it.each<TransportRequest['method']>(['GET', 'POST'])('gets a response to each %s', async (method) => {
    const used = new WeakSet<Socket>()
    let processed = 0
    const server = createServer(({ socket }, response) => {
      if (used.has(socket)) return void response.writeHead(408, { connection: 'close' }).end()
      used.add(socket)
      response.end(String(++processed))
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const transport = open({ endpoint: parseEndpoint(`/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}`) })
    try {
      for (const expected of ['1', '2', '3', '4']) {
        const { status, body } = await transport.request({ method, path: '/', headers: {} })
        expect([status, await text(body)]).toEqual([200, expected])
        await new Promise(setImmediate)
      }
    } finally {
      await transport.close()
      server.close().closeAllConnections()
    }
  })
})
