import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { pathOf } from '../../scripts/lib/testing/prerequisites.ts'
import { temporaryDirectory } from './directory.ts'
import { Namespace } from './namespace.ts'
import { Program } from './process.ts'

/** A Garage server with the bucket `blocks`, behind a proxy that records requests and injects faults. */
export class Garage implements AsyncDisposable {
  readonly keyId: string = `GK${randomBytes(12).toString('hex')}`
  readonly secret: string = randomBytes(32).toString('hex')
  /** Method and path of each request, except those for the lease and the periodic listing. */
  readonly requests: string[] = []
  /** Called with the method and path of each request, before it is forwarded. */
  onRequest: ((request: string) => void) | undefined
  fault: 'down' | 'stalled' | 'corrupt' | undefined
  readonly #directory = temporaryDirectory()
  readonly #config = join(this.#directory.path, 'garage.toml')
  readonly #proxy = createServer((incoming, response) => this.#forward(incoming, response))
  readonly #namespace: Namespace
  #server: Program | undefined
  #port = 0

  private constructor(namespace: Namespace) {
    this.#namespace = namespace
  }

  static async start(): Promise<Garage> {
    const garage = new Garage(await Namespace.open())
    try {
      await garage.#start()
      return garage
    } catch (err) {
      await garage[Symbol.asyncDispose]()
      throw err
    }
  }

  /** URL of the proxy. Its path `/credentials` serves the key like the Pod Identity agent of EKS. */
  get endpoint(): string {
    return `http://127.0.0.1:${(this.#proxy.address() as AddressInfo).port}`
  }

  /** Runs a command of the Garage CLI. @returns its output */
  admin(command: string): string {
    return this.#namespace.run(pathOf('garage'), '-c', this.#config, ...command.split(' '))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#proxy.close().closeAllConnections()
    await this.#server?.stop('SIGKILL')
    await this.#namespace[Symbol.asyncDispose]()
    this.#directory[Symbol.dispose]()
  }

  async #start(): Promise<void> {
    const [rpc, api = 0] = this.#namespace.ports(2)
    writeFileSync(
      this.#config,
      `metadata_dir = "${this.#directory.path}/meta"
      data_dir = "${this.#directory.path}/data"
      db_engine = "sqlite"
      replication_factor = 1
      compression_level = "none"
      rpc_bind_addr = "127.0.0.1:${rpc}"
      rpc_public_addr = "127.0.0.1:${rpc}"
      rpc_secret = "${randomBytes(32).toString('hex')}"
      s3_api = { s3_region = "garage", api_bind_addr = "127.0.0.1:${api}" }`
    )
    this.#server = new Program(pathOf('garage'), ['-c', this.#config, 'server'], { prefix: this.#namespace.prefix })
    await this.#server.waitFor(/S3 API server listening/)
    this.admin(`layout assign -z test -c 10G ${this.admin('node id -q').slice(0, 16)}`)
    this.admin('layout apply --version 1')
    this.admin('bucket create blocks')
    this.admin(`key import --yes -n test ${this.keyId} ${this.secret}`)
    this.admin('bucket allow --read --write blocks --key test')
    this.#port = await this.#namespace.reach(api)
    await once(this.#proxy.listen(0, '127.0.0.1'), 'listening')
  }

  #forward(incoming: IncomingMessage, response: ServerResponse): void {
    const { method, url: path = '', headers } = incoming
    if (path === '/credentials') {
      const expiry = new Date(Date.now() + 3_600_000)
      response.end(
        JSON.stringify({ AccessKeyId: this.keyId, SecretAccessKey: this.secret, Token: '', Expiration: expiry })
      )
      return
    }
    if (!/\/owner|list-type=/.test(path)) this.requests.push(`${method} ${path}`)
    this.onRequest?.(`${method} ${path}`)
    if (this.fault === 'down') response.destroy()
    if (this.fault === 'down' || this.fault === 'stalled') return
    const isCorrupt = this.fault === 'corrupt' && method === 'GET' && path.includes('.car')
    const upstream = request({ host: '127.0.0.1', port: this.#port, method, path, headers }, (reply) => {
      if (response.destroyed) return void reply.resume()
      response.writeHead(reply.statusCode ?? 502, reply.headers)
      pipeline(isCorrupt ? reply.map((chunk: Buffer) => Buffer.alloc(chunk.length)) : reply, response, () => {})
    })
    incoming.pipe(upstream).on('error', () => response.destroy())
  }
}
