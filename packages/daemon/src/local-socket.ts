import { chmodSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { LOCAL_SOCKET, MAX_SOCKET_PATH } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'
import type { PeerDirectory } from '@ipfs-cluster/config'
import type { Cluster } from '@ipfs-cluster/core'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Logger, Startable } from '@ipfs-cluster/runtime'

export interface LocalSocketComponents {
  directory: PeerDirectory
  facts: Cluster['facts']
  /** Creates a REST API that requires no credentials. */
  createApi(address: Multiaddr): Required<Pick<Startable, 'start' | 'stop'>>
  log: Logger
}

/**
 * Serves the REST API to the account of the peer, once other clients need credentials or are refused. The permissions
 * of the directory protect the socket from the moment that it exists.
 */
export class LocalSocket implements Startable {
  readonly #components: LocalSocketComponents
  #api: Promise<Startable | undefined> | undefined
  #unsubscribe: (() => void) | undefined

  constructor(components: LocalSocketComponents) {
    this.#components = components
  }

  async start(): Promise<void> {
    this.#clear()
    this.#unsubscribe = this.#components.facts.events.on('change', () => this.#update())
    this.#update()
    await this.#api
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.()
    await (await this.#api)?.stop?.()
  }

  #update(): void {
    const { facts, log } = this.#components
    if (!facts.requiresCredentials && facts.unsupported?.concernsAccess !== true) return
    this.#api ??= this.#listen().catch((err: unknown) => {
      this.#clear()
      log.warn(
        `local clients need credentials, because the local socket is unavailable: ${messageOf(err)}. ` +
          'To get a password, run "ipfs-cluster-service access init"'
      )
      return undefined
    })
  }

  /**
   * Removes what an earlier run has left, because clients use no port while the directory of the socket exists. The lock
   * on the peer directory rules out a running peer.
   */
  #clear(): void {
    try {
      rmSync(this.#components.directory.run, { recursive: true, force: true })
    } catch {
      // A peer must start without its socket, as after a run as root. The attempt to listen reports the cause.
    }
  }

  async #listen(): Promise<Startable> {
    const { directory } = this.#components
    const path = join(directory.path, LOCAL_SOCKET)
    if (Buffer.byteLength(path) > MAX_SOCKET_PATH) throw new Error(`${path} is too long. Use a shorter peer directory`)
    // The file system calls are synchronous, because scripts expect the APIs to listen once the peer has logged READY.
    mkdirSync(directory.run, { recursive: true, mode: 0o700 })
    chmodSync(directory.run, 0o700)
    const api = this.#components.createApi(`/unix${path}`)
    await api.start()
    return api
  }
}
