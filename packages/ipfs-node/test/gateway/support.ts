import { request } from 'node:http'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { after, joined } from '@ipfs-cluster/testing/ipfs-node/support'
import type { CID } from 'multiformats/cid'
import type { GatewayInit } from '../../src/gateway/interface.ts'
import { gatewayServer } from '../../src/gateway/server.ts'
import { closeServer, listen } from '../../src/http/server.ts'
import type { Names } from '../../src/names/names.ts'
import type { DagBuilder } from '../unixfs/support.ts'

type Headers = Record<string, string>

export interface TestResponse {
  status: number | undefined
  headers: IncomingHttpHeaders
  bytes: Buffer
  text: string
}

export interface TestGateway {
  port: number
  /** Denied subjects, as `ROOT/PATH`; the path may be empty. */
  denied: Set<string>
  /** Sends a request without normalizing its path, and does not read the body. */
  open(path: string, headers?: Headers, method?: string): Promise<IncomingMessage>
  get(path: string, headers?: Headers, method?: string): Promise<TestResponse>
}

export function ipfs(cid: CID, rest = ''): string {
  return `/ipfs/${cid.toString()}${rest}`
}

/** Starts a gateway for blocks in memory, which is stopped after the test. */
export async function startGateway(
  { blocks }: DagBuilder,
  init: GatewayInit = {},
  names?: Names
): Promise<TestGateway> {
  const denied = new Set<string>()
  const denies = (root: CID | string, path = ''): boolean => denied.has(`${root.toString()}/${path}`)
  const server = gatewayServer(
    { blocks, names, denylist: { denies, deniesName: denies, deniesMultihash: () => false } },
    init
  )
  const port = await listen(server, '/ip4/127.0.0.1/tcp/0', '--gateway')
  after(async () => {
    server.closeAllConnections()
    await closeServer(server)
  })
  const open: TestGateway['open'] = (path, headers, method) =>
    new Promise((resolve, reject) => {
      request({ host: '127.0.0.1', port, path, headers, method, agent: false }, resolve).on('error', reject).end()
    })
  const get: TestGateway['get'] = async (...args) => {
    const response = await open(...args)
    const bytes = await joined(response)
    return { status: response.statusCode, headers: response.headers, bytes, text: bytes.toString() }
  }
  return { port, denied, open, get }
}
