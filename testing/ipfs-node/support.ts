import { mkdtemp, rm } from 'node:fs/promises'
import { request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach } from '@jest/globals'
import { create } from 'kubo-rpc-client'
import type { KuboRPCClient } from 'kubo-rpc-client'
import { ipfsNode } from '../../packages/ipfs-node/src/index.ts'
import type { IpfsNode, IpfsNodeInit } from '../../packages/ipfs-node/src/index.ts'

export { until } from '../until.ts'

const cleanups: (() => Promise<unknown>)[] = []

afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup()
})

/** Runs `cleanup` after the current test, even if it fails. */
export function after(cleanup: () => Promise<unknown>): void {
  cleanups.push(cleanup)
}

/** Creates a directory that is deleted after the test. */
export async function temporaryDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'ipfs-node-'))
  after(() => rm(directory, { recursive: true, force: true }))
  return directory
}

export interface TestNode {
  node: IpfsNode
  client: KuboRPCClient
  repo: string
  /** Base URL of the RPC API. */
  api: string
  /** Base URL of the gateway. */
  gateway: string
  /** Sends a request to a command of the RPC API. */
  post(path: string, init?: RequestInit): Promise<Response>
}

/** Starts a node on free ports, which is stopped after the test. */
export async function startNode(init: Partial<IpfsNodeInit> = {}): Promise<TestNode> {
  const repo = init.repo ?? (await temporaryDirectory())
  const any = '/ip4/127.0.0.1/tcp/0'
  // Without bootstrap peers and routers, even the profile `online` sends nothing off this machine.
  const network = { swarm: [any], bootstrap: [], routers: [] }
  const node = await ipfsNode({ repo, profile: 'offline', api: any, gateway: any, ...network, ...init })
  after(() => node.stop())
  const api = `${urlOf(node.apiMultiaddr)}/api/v0`
  return {
    node,
    repo,
    api,
    client: create({ url: urlOf(node.apiMultiaddr) }),
    gateway: urlOf(node.gatewayMultiaddr),
    post: (path, request = {}) => fetch(`${api}/${path}`, { method: 'POST', ...request })
  }
}

export function urlOf(multiaddr: string): string {
  const [, , host = '', , port = ''] = multiaddr.split('/')
  return `http://${host}:${port}`
}

/** Creates a multipart body. */
export function form(files: Record<string, Uint8Array | string>): FormData {
  const data = new FormData()
  for (const [name, content] of Object.entries(files))
    data.append('file', new Blob([Buffer.from(content)]), encodeURIComponent(name))
  return data
}

/** Parses the JSON lines of a response. */
export async function lines(response: Response): Promise<Record<string, unknown>[]> {
  const text = await response.text()
  return text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as Record<string, unknown>)
}

/** Generates reproducible bytes. */
export function pseudoRandom(length: number, seed = 1): Uint8Array {
  const bytes = new Uint32Array(Math.ceil(length / 4))
  let state = seed >>> 0 || 1
  for (let i = 0; i < bytes.length; i++) {
    state ^= state << 13
    state ^= state >>> 17
    state ^= state << 5
    bytes[i] = state >>> 0
  }
  return new Uint8Array(bytes.buffer, 0, length)
}

export async function collect<T>(source: AsyncIterable<T> | Iterable<T>): Promise<T[]> {
  const all: T[] = []
  for await (const one of source) all.push(one)
  return all
}

/** Trailers of the response to a POST request, which `fetch` does not support. */
export async function trailersOf(url: string): Promise<NodeJS.Dict<string>> {
  return new Promise((resolve, reject) => {
    const call = request(url, { method: 'POST' }, (response) => {
      response.resume().on('end', () => resolve(response.trailers))
    })
    call.on('error', reject).end()
  })
}

export async function joined(source: AsyncIterable<Uint8Array>): Promise<Buffer> {
  return Buffer.concat(await collect(source))
}
