import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import type { Tracer } from '@ipfs-cluster/runtime'
import { memoryLogger } from '../memory-logger.ts'
import { MemoryNetwork } from '../p2p/memory-streams.ts'
import type { MemoryStream } from '../p2p/memory-streams.ts'
import { OTHER_PEER, PEER } from '../peers.ts'
import {
  defineService,
  persistentNetwork,
  RPC_PROTOCOL,
  rpcClient,
  rpcServer,
  serve,
  streaming,
  unary
} from '../../packages/lib/gorpc/src/index.ts'
import type {
  RpcClient,
  RpcClientInit,
  RpcNetwork,
  RpcServer,
  RpcServerInit,
  ServedService
} from '../../packages/lib/gorpc/src/index.ts'
import { text } from '../../packages/lib/gorpc/src/msgpack/index.ts'

export const fromHex = (hex: string): Uint8Array => new Uint8Array(Buffer.from(hex, 'hex'))
export const toHex = (...chunks: Uint8Array[]): string => Buffer.concat(chunks).toString('hex')

/** The service of `gorpc_edge.json`: `Do` responds after a delay, `St` doubles each text. */
export const Slow = defineService('Slow', {
  Do: unary(text, text, 'open'),
  St: streaming(text, text, 'open')
})

/** Options of {@link TwoPeers}. */
export interface TwoPeersInit {
  server?: RpcServerInit
  client?: RpcClientInit
  /** True if both peers support persistent streams. */
  isPersistent?: boolean
  /** Tracer of both peers. */
  tracer?: Tracer
}

/** Two peers in this process: `PEER` is the server, `OTHER_PEER` the client. */
export class TwoPeers {
  readonly network = new MemoryNetwork()
  readonly server: RpcServer
  readonly client: RpcClient
  readonly lines: string[]
  isTrusted = true

  constructor(services: ServedService[], options: TwoPeersInit = {}) {
    const networkOf = (peer: PeerId): RpcNetwork => {
      const network = this.network.of(peer)
      return options.isPersistent === true ? persistentNetwork({ network, supports: () => true }) : network
    }
    const { logger, lines } = memoryLogger()
    this.lines = lines
    this.server = rpcServer(options.server)({
      logger,
      network: networkOf(PEER),
      services,
      isTrusted: () => this.isTrusted,
      tracer: options.tracer
    })
    this.client = rpcClient(options.client)({
      peerId: OTHER_PEER,
      network: networkOf(OTHER_PEER),
      tracer: options.tracer
    })
  }

  async start(): Promise<this> {
    await this.server.start()
    return this
  }

  /** Opens a raw stream to the server, for input that our client never sends. */
  async open(caller: PeerId = OTHER_PEER): Promise<MemoryStream> {
    return this.network.of(caller).open(PEER, RPC_PROTOCOL)
  }

  async stop(): Promise<void> {
    await this.server.stop()
  }
}

/** A client whose network returns this stream. */
export function clientOn(stream: MemoryStream): RpcClient {
  return rpcClient()({
    peerId: OTHER_PEER,
    network: {
      open: async () => stream,
      handle: () => Promise.reject(new ClusterError('ERR_INTERNAL', 'nobody serves here'))
    }
  })
}

/** Reads the stream to its end. @returns the bytes in hex */
export async function readAll(stream: MemoryStream): Promise<string> {
  return toHex(...(await Array.fromAsync(stream)))
}

/** The Slow service of a Go test peer. */
export function slowService(milliseconds = 5): ServedService {
  return serve(Slow, {
    Do: (_, { signal }) =>
      new Promise((resolve, reject) => {
        const timer = setTimeout(() => resolve('done'), milliseconds)
        signal.addEventListener('abort', () => {
          clearTimeout(timer)
          reject(signal.reason as Error)
        })
      }),
    async *St(args) {
      for await (const arg of args) yield arg + arg
    }
  })
}
