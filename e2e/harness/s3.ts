import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { CreateBucketCommand, PutBucketVersioningCommand, S3Client } from '@aws-sdk/client-s3'
import { pathOf } from '../../scripts/lib/testing/prerequisites.ts'
import { temporaryDirectory } from './directory.ts'
import { Namespace } from './namespace.ts'
import { Program } from './process.ts'
import { until } from './until.ts'

/** Domain below which the servers accept virtual-hosted-style requests. It has no DNS records. */
export const S3_DOMAIN = 's3.test'

/** An S3 server with the bucket `blocks`, behind a proxy that records requests and injects faults. */
export abstract class S3Service implements AsyncDisposable {
  abstract readonly region: string
  readonly keyId: string = `GK${randomBytes(12).toString('hex')}`
  readonly secret: string = randomBytes(32).toString('hex')
  /** Method and path of each request, except those for the lease and the periodic listings. */
  readonly requests: string[] = []
  /** Called with the method and path of each request, before it is forwarded. */
  onRequest: ((request: string) => void) | undefined
  /** `virtual-only` rejects path-style requests, as Alibaba OSS does. */
  fault: 'down' | 'stalled' | 'corrupt' | 'virtual-only' | undefined
  /** Requests to deny, by method and path. */
  denied: RegExp | undefined
  protected readonly stack: AsyncDisposableStack = new AsyncDisposableStack()
  protected readonly directory: string = this.stack.use(temporaryDirectory()).path
  protected readonly namespace: Namespace
  readonly #proxy = createServer((incoming, response) => this.#forward(incoming, response))
  #port = 0
  #client: S3Client | undefined

  constructor(namespace: Namespace) {
    this.namespace = this.stack.use(namespace)
  }

  static async start<T extends S3Service>(this: new (namespace: Namespace) => T): Promise<T> {
    const service = new this(await Namespace.open())
    try {
      const [port = 0] = service.namespace.ports(1)
      service.#port = await service.namespace.reach(port)
      await once(service.#proxy.listen(0, '127.0.0.1'), 'listening')
      await service.launch(port)
      return service
    } catch (err) {
      await service[Symbol.asyncDispose]()
      throw err
    }
  }

  /** URL of the proxy. Its path `/credentials` serves the key like the Pod Identity agent of EKS. */
  get endpoint(): string {
    return `http://127.0.0.1:${(this.#proxy.address() as AddressInfo).port}`
  }

  /** A client with all permissions that bypasses the proxy. */
  get client(): S3Client {
    const credentials = { accessKeyId: this.keyId, secretAccessKey: this.secret }
    this.#client ??= new S3Client({ endpoint: `http://127.0.0.1:${this.#port}`, region: this.region, credentials })
    return this.#client
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#client?.destroy()
    this.#proxy.close().closeAllConnections()
    await this.stack.disposeAsync()
  }

  /** Starts the server on a port of the namespace, and creates the bucket. */
  protected abstract launch(port: number): Promise<void>

  protected run(path: string, args: string[], env: Record<string, string> = {}): Program {
    const program = new Program(path, args, { prefix: this.namespace.prefix, env })
    this.stack.defer(async () => void (await program.stop('SIGKILL')))
    return program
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
    if (!/\/owner|\/format|list-type=|versions=/.test(path)) this.requests.push(`${method} ${path}`)
    this.onRequest?.(`${method} ${path}`)
    if (this.fault === 'down') response.destroy()
    if (this.fault === 'down' || this.fault === 'stalled') return
    if (this.fault === 'virtual-only' && !headers.host?.includes(`.${S3_DOMAIN}`)) {
      response.writeHead(403).end('<Error><Code>SecondLevelDomainForbidden</Code></Error>')
      return
    }
    if (this.denied?.test(`${method} ${path}`)) {
      response.writeHead(403).end('<Error><Code>AccessDenied</Code></Error>')
      return
    }
    const isCorrupt = this.fault === 'corrupt' && method === 'GET' && path.includes('.car')
    const upstream = request({ host: '127.0.0.1', port: this.#port, method, path, headers }, (reply) => {
      if (response.destroyed) return void reply.resume()
      response.writeHead(reply.statusCode ?? 502, reply.headers)
      pipeline(isCorrupt ? reply.map((chunk: Buffer) => Buffer.alloc(chunk.length)) : reply, response, () => {})
    })
    incoming.pipe(upstream).on('error', () => response.destroy())
  }
}

/** Garage, which has no versioning. */
export class Garage extends S3Service {
  readonly region = 'garage'
  readonly #config = join(this.directory, 'garage.toml')

  /** Runs a command of the Garage CLI. @returns its output */
  admin(command: string): string {
    return this.namespace.run(pathOf('garage'), '-c', this.#config, ...command.split(' '))
  }

  protected async launch(port: number): Promise<void> {
    const [rpc] = this.namespace.ports(1)
    writeFileSync(
      this.#config,
      `metadata_dir = "${this.directory}/meta"
      data_dir = "${this.directory}/data"
      db_engine = "sqlite"
      replication_factor = 1
      compression_level = "none"
      rpc_bind_addr = "127.0.0.1:${rpc}"
      rpc_public_addr = "127.0.0.1:${rpc}"
      rpc_secret = "${randomBytes(32).toString('hex')}"
      s3_api = { s3_region = "garage", api_bind_addr = "127.0.0.1:${port}", root_domain = ".${S3_DOMAIN}" }`
    )
    await this.run(pathOf('garage'), ['-c', this.#config, 'server']).waitFor(/S3 API server listening/)
    this.admin(`layout assign -z test -c 10G ${this.admin('node id -q').slice(0, 16)}`)
    this.admin('layout apply --version 1')
    this.admin('bucket create blocks')
    this.admin(`key import --yes -n test ${this.keyId} ${this.secret}`)
    this.admin('bucket allow --read --write blocks --key test')
  }
}

/** MinIO, whose bucket `blocks` is versioned. */
export class Minio extends S3Service {
  readonly region = 'us-east-1'

  async setVersioning(Bucket: string, Status: 'Enabled' | 'Suspended'): Promise<void> {
    await this.client.send(new PutBucketVersioningCommand({ Bucket, VersioningConfiguration: { Status } }))
  }

  /** @returns environment variables with temporary credentials that allow all actions but one */
  async credentialsWithout(action: string): Promise<Record<string, string>> {
    const Statement = [
      { Effect: 'Allow', Action: 's3:*', Resource: 'arn:aws:s3:::*' },
      { Effect: 'Deny', Action: action, Resource: 'arn:aws:s3:::*' }
    ]
    const Policy = JSON.stringify({ Version: '2012-10-17', Statement })
    const body = String(new URLSearchParams({ Action: 'AssumeRole', Version: '2011-06-15', Policy }))
    const { protocol, host, hostname } = new URL(this.endpoint)
    const headers = { host, 'content-type': 'application/x-www-form-urlencoded' }
    const signer = await this.client.config.signer()
    const signed = await signer.sign(
      { method: 'POST', protocol, hostname, path: '/', headers, body },
      { signingService: 'sts' }
    )
    const xml = await (await fetch(this.endpoint, { method: 'POST', headers: signed.headers, body })).text()
    const field = (name: string): string => {
      const value = new RegExp(`<${name}>([^<]+)`).exec(xml)?.[1]
      if (value === undefined) throw new Error(`MinIO issued no credentials: ${xml}`)
      return value
    }
    return {
      AWS_ACCESS_KEY_ID: field('AccessKeyId'),
      AWS_SECRET_ACCESS_KEY: field('SecretAccessKey'),
      AWS_SESSION_TOKEN: field('SessionToken')
    }
  }

  protected async launch(port: number): Promise<void> {
    const args = ['server', '--address', `127.0.0.1:${port}`, '--certs-dir', join(this.directory, 'certs')]
    const server = this.run(pathOf('minio'), [...args, join(this.directory, 'data')], {
      MINIO_ROOT_USER: this.keyId,
      MINIO_ROOT_PASSWORD: this.secret,
      MINIO_DOMAIN: S3_DOMAIN,
      MINIO_BROWSER: 'off',
      MINIO_UPDATE: 'off'
    })
    await server.waitFor(/API: http/)
    await until(() => this.client.send(new CreateBucketCommand({ Bucket: 'blocks' })).then(Boolean, () => false))
    await this.setVersioning('blocks', 'Enabled')
  }
}
