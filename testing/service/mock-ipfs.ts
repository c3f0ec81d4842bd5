import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'

/** Responses to the calls that a peer with an empty pinset makes. */
const RESPONSES: Readonly<Record<string, object>> = {
  id: {
    ID: 'QmXZrtE5jQwXNqCJMfHUTQkvhQ4ZAnqMnmzFMJfLewuabc',
    Addresses: [],
    AgentVersion: 'mock',
    ProtocolVersion: ''
  },
  version: { Version: '0.40.0', Commit: '', Repo: '18', System: 'mock', Golang: '' },
  'repo/stat': { RepoSize: 1000, StorageMax: 10_000_000_000, NumObjects: 0 },
  'pin/ls': {},
  'swarm/peers': { Peers: [] }
}

/** An empty IPFS node. */
export class MockIpfs implements AsyncDisposable {
  readonly #server = createServer((request, response) => {
    const [, command = ''] = /^\/api\/v0\/([^?]*)/.exec(request.url ?? '') ?? []
    response.setHeader('Content-Type', 'application/json')
    response.end(JSON.stringify(RESPONSES[command] ?? {}))
    request.resume()
  })

  /** @param port - port to listen on; 0: any free one */
  static async start(port = 0): Promise<MockIpfs> {
    const mock = new MockIpfs()
    mock.#server.listen(port, '127.0.0.1')
    await once(mock.#server, 'listening')
    return mock
  }

  get multiaddr(): string {
    return `/ip4/127.0.0.1/tcp/${this.port}`
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections()
    await new Promise((resolve) => this.#server.close(resolve))
  }
}
