import { once } from 'node:events'
import { Agent, request } from 'node:http'
import type { ClientRequest, IncomingMessage } from 'node:http'
import { connect } from 'node:net'
import { pseudoRandom, startNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it } from '@jest/globals'

const PIECE = pseudoRandom(1 << 20)
const HEAD = '--b\r\nContent-Disposition: form-data; name="file"; filename="f"\r\n\r\n'

/** Starts to upload a file. */
function upload(url: string, agent: Agent | false): { sent: ClientRequest; response: Promise<IncomingMessage> } {
  const headers = { 'Content-Type': 'multipart/form-data; boundary=b' }
  const sent = request(url, { method: 'POST', headers, agent })
  const response = once(sent, 'response').then(([message]) => message as IncomingMessage)
  // Errors are also passed to the callback of `write`.
  sent.on('error', () => {})
  sent.write(HEAD)
  return { sent, response }
}

async function write(sent: ClientRequest, bytes: Uint8Array): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    sent.write(bytes, (err) => (err == null ? resolve() : reject(err)))
  })
}

async function textOf(response: IncomingMessage): Promise<string> {
  let text = ''
  for await (const chunk of response) text += String(chunk)
  return text
}

describe('a request that fails before its body is read', () => {
  it.each([
    ['keeps', true],
    ['closes', false]
  ])('reports the error to a client that %s its connections while it sends the body', async (_what, keepAlive) => {
    // The disk counts as full, so the first write fails.
    const node = await startNode({ diskReserve: 2 ** 60 })
    const agent = keepAlive ? new Agent({ keepAlive, maxSockets: 1 }) : (false as const)
    const { sent, response: responded } = upload(`${node.api}/add?progress=false`, agent)
    for (let i = 0; i < 24; i++) await write(sent, PIECE)
    sent.end('\r\n--b--\r\n')
    const response = await responded
    const text = await textOf(response)
    expect(`${text}${response.trailers['x-stream-error'] ?? ''}`).toContain('no space left on device')
    // The connection can be used again.
    const next = request(`${node.api}/version`, { method: 'POST', agent })
    next.end()
    const [version] = (await once(next, 'response')) as [IncomingMessage]
    expect(version.statusCode).toBe(200)
    await textOf(version)
    if (agent !== false) agent.destroy()
  })

  it('closes the connection of an endless upload', async () => {
    const node = await startNode()
    const socket = connect(Number(new URL(node.api).port), '127.0.0.1')
    const closed = new Promise((resolve) => socket.once('error', () => {}).once('close', resolve))
    let text = ''
    socket.on('data', (bytes: Buffer) => (text += bytes.toString()))
    socket.write(
      'POST /api/v0/add?chunker=unknown HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000000000\r\n' +
        `Content-Type: multipart/form-data; boundary=b\r\n\r\n${HEAD}`
    )
    const writeOn = (): void => {
      while (socket.writable && socket.write(PIECE));
    }
    socket.on('drain', writeOn)
    writeOn()
    await closed
    expect(text).toMatch(/^HTTP\/1.1 500 [^]*chunker/)
    // Limited to the discarded bytes and those in socket buffers.
    expect(socket.bytesWritten).toBeLessThan(128 << 20)
  })
})
