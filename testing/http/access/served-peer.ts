import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { TokenSettings, UserSettings } from '@ipfs-cluster/api'
import { createPeer, memoryDatastore } from '@ipfs-cluster/core'
import type { AuditEvent, Caller, Cluster, InformersInit, PeerInit } from '@ipfs-cluster/core'
import { ipfsNode } from '@ipfs-cluster/ipfs-node'
import { nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import { afterAll, beforeAll } from '@jest/globals'
import { removeDirectory, temporaryDirectory } from '../../temp-directory.ts'
import { until } from '../../until.ts'
import { ipfsProxy, pinsvcApi, restApi } from '../../../packages/http/src/index.ts'
import type { HttpApi } from '../../../packages/http/src/index.ts'
import type { MemoryBudgets } from '../../../packages/http/src/routing/request-memory.ts'
import { PEER } from '../fake-cluster.ts'
import { LONG_DEADLINES } from '../deadlines.ts'

const ANY_PORT = '/ip4/127.0.0.1/tcp/0'

/** Only DNS and public addresses are `delegates` of the Pinning Service API. These are more than it may return. */
const PUBLIC_ADDRESSES = Array.from({ length: 21 }, (_, i) => `/dns4/node${i}.example/tcp/4001`)

export type ApiName = 'rest' | 'pinsvc' | 'proxy'

export interface Result {
  status: number
  text: string
  /** The documents of the body, one for each line. */
  // oxlint-disable-next-line typescript/no-explicit-any -- tests read the members that they expect
  readonly lines: any[]
}

/** Sends requests, such as `GET /pins`, with one set of credentials. */
export class Session {
  readonly authorization: string
  readonly #apis: Record<ApiName, HttpApi>

  constructor(apis: Record<ApiName, HttpApi>, authorization: string) {
    this.#apis = apis
    this.authorization = authorization
  }

  url(api: ApiName): string {
    return `http://127.0.0.1:${this.#apis[api].addresses[0]!.split('/')[4]}`
  }

  open(api: ApiName, request: string, init: RequestInit = {}): Promise<Response> {
    const [method, path] = request.split(' ')
    const headers = { authorization: this.authorization, ...(init.headers as Record<string, string>) }
    return fetch(`${this.url(api)}${path}`, { ...init, method, headers })
  }

  async send(api: ApiName, request: string, body?: object | string): Promise<Result> {
    const isRaw = body instanceof FormData || typeof body === 'string'
    const response = await this.open(api, request, { body: isRaw ? body : JSON.stringify(body) })
    const text = await response.text()
    return {
      status: response.status,
      text,
      get lines() {
        return text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]))
      }
    }
  }

  rest(request: string, body?: object | string): Promise<Result> {
    return this.send('rest', request, body)
  }

  pinsvc(request: string, body?: object): Promise<Result> {
    return this.send('pinsvc', request, body)
  }

  /** Sends a command, such as `pin/ls`, with files to the IPFS proxy. */
  proxy(command: string, ...files: (string | Uint8Array<ArrayBuffer>)[]): Promise<Result> {
    const form = new FormData()
    for (const file of files) form.append('file', new Blob([file]), 'file')
    return this.send('proxy', `POST /api/v0/${command}`, files.length > 0 ? form : undefined)
  }

  add(content: string, query = ''): Promise<Result> {
    const form = new FormData()
    form.append('file', new Blob([content]), 'file')
    return this.rest(`POST /add?${query}`, form)
  }
}

/** A real peer with an embedded IPFS node and closed APIs, for all tests of a file. */
export class ServedPeer {
  cluster!: Cluster
  node!: Awaited<ReturnType<typeof ipfsNode>>
  /** The administrator from the configuration. */
  root!: Session
  /** Directory for the `.deny` files of the peer. */
  denylists!: string
  readonly audited: (AuditEvent & { caller: Caller })[] = []
  readonly datastore = memoryDatastore()
  #apis!: Record<ApiName, HttpApi>
  #users = 0

  /**
   * @param informers - required for pins that are not stored on every peer
   * @param options - `configure` changes the settings of the peer
   */
  constructor(
    informers: InformersInit = {},
    {
      waitForPins = false,
      trashRetention = 0,
      budgets = undefined as MemoryBudgets | undefined,
      configure = (init: PeerInit) => init
    } = {}
  ) {
    let directory: string
    let services: Startable[]
    beforeAll(async () => {
      directory = await temporaryDirectory()
      const repo = join(directory, 'ipfs')
      this.node = await ipfsNode({
        repo,
        profile: 'loopback',
        api: ANY_PORT,
        gateway: '',
        swarm: [ANY_PORT],
        announce: PUBLIC_ADDRESSES
      })
      this.denylists = join(directory, 'denylists')
      await mkdir(this.denylists)
      const peer = createPeer(
        configure({
          peerId: PEER,
          cluster: {
            peername: 'peer0',
            trashRetention,
            reservedUserNames: ['root'],
            denylists: { directories: [this.denylists] }
          },
          ipfsHttp: { nodeMultiaddress: this.node.apiMultiaddr },
          informers,
          audit: (event, caller) => this.audited.push({ ...event, caller }),
          overrides: { datastore: () => this.datastore }
        })
      )
      const init = { ...LONG_DEADLINES, httpListenMultiaddress: [ANY_PORT], basicAuthCredentials: { root: 'secret' } }
      const components = { cluster: peer.cluster, logger: nullLogger, budgets }
      this.#apis = {
        rest: restApi(init)(components),
        pinsvc: pinsvcApi(init)(components),
        proxy: ipfsProxy({
          ...init,
          waitForPins,
          listenMultiaddress: [ANY_PORT],
          nodeMultiaddress: this.node.apiMultiaddr
        })(components)
      }
      services = [peer, ...Object.values(this.#apis)]
      await startAll(services)
      await peer.cluster.ready()
      if (informers.disk)
        await until('the free space is known', () => peer.cluster.metrics.latest('freespace').length > 0)
      this.cluster = peer.cluster
      this.root = this.session(`Basic ${btoa('root:secret')}`)
    })
    afterAll(async () => {
      await stopAll([this.node, ...services])
      await removeDirectory(directory)
    })
  }

  /** Multiaddress of the REST API. */
  get restAddress(): string {
    return this.#apis.rest.addresses[0]!
  }

  session(authorization: string): Session {
    return new Session(this.#apis, authorization)
  }

  /** Adds a user with a token. */
  async user(
    settings: UserSettings = {},
    limits: TokenSettings = {}
  ): Promise<Session & { name: string; id: string; token: string }> {
    const { name } = await this.cluster.access.addUser(`person${this.#users++}x`, settings)
    const { id, token } = await this.cluster.access.createToken({ ...limits, user: name })
    return Object.assign(this.session(`Bearer ${token}`), { name, id, token })
  }
}
