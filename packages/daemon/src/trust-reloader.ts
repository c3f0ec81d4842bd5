import { watch } from 'node:fs'
import type { FSWatcher } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import type { PeerId } from '@ipfs-cluster/api'
import { applyEnvironment, loadRevokedPeers, parseServiceConfig } from '@ipfs-cluster/config'
import type { Environment, PeerConfig, ServiceConfig } from '@ipfs-cluster/config'
import type { Trust } from '@ipfs-cluster/core/consensus'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { Logger, Startable } from '@ipfs-cluster/runtime'
import { during } from './failure.ts'

/** Milliseconds between checks, for changes that cause no event: on network file systems, and behind symbolic links. */
const POLL_INTERVAL = 2000

export interface TrustReloaderInit extends Pick<PeerConfig, 'config' | 'directory' | 'source'> {
  /** Text from which `config` was read. Absent: the trusted peers are not reloaded. */
  readonly document?: PeerConfig['document']
  readonly env: Environment
  readonly log: Logger
  setTrust(trust: Trust): void
}

/** Applies changes of the revoked peers, and of `trusted_peers` in a local service.json, to a running peer. */
export class TrustReloader implements Startable {
  readonly #init: TrustReloaderInit
  readonly #task: RepeatingTask
  /** Trusted peers that the file does not list: those of `--bootstrap`. Undefined if the file is not reloaded. */
  readonly #unlisted: readonly PeerId[] | undefined
  #trust: Trust
  /** Identifies the version of each file that was read last. */
  readonly #versions = new Map<string, string>()
  /** Error message of each file whose last version was unusable. */
  readonly #errors = new Map<string, string>()
  #watcher: FSWatcher | undefined

  constructor(init: TrustReloaderInit) {
    const { config, document, source, log } = init
    this.#init = init
    this.#trust = { trusted: trustedIn(config), revoked: [] }
    if (document !== undefined && source === undefined && config.consensus.crdt !== undefined) {
      const listed = this.#listedIn(document.text)
      this.#unlisted = this.#trust.trusted.filter((peer) => !listed.includes(peer))
    }
    this.#task = new RepeatingTask({
      name: 'trust-reload',
      interval: POLL_INTERVAL,
      run: () => this.#reload(),
      onError: (err) => log.error(messageOf(err))
    })
  }

  /** Fails if the revoked peers are unreadable: the peer would trust them again. */
  async start(): Promise<void> {
    this.#apply({ revoked: await during('loading configurations', () => loadRevokedPeers(this.#init.directory)) })
    this.#task.start()
    try {
      this.#watcher = watch(this.#init.directory.path, { persistent: false }, () => this.#task.runNow())
      this.#watcher.on('error', () => {})
    } catch (err) {
      this.#init.log.debug(`cannot watch the peer directory, polling for trust changes instead: ${messageOf(err)}`)
    }
  }

  async stop(): Promise<void> {
    this.#watcher?.close()
    await this.#task.stop()
  }

  async #reload(): Promise<void> {
    const { directory } = this.#init
    const unlisted = this.#unlisted
    const readTrusted = async (): Promise<Partial<Trust>> => ({
      trusted: [...this.#listedIn(await readFile(directory.service, 'utf8')), ...(unlisted ?? [])]
    })
    await this.#reloadFile(directory.revoked, async () => ({ revoked: await loadRevokedPeers(directory) }))
    if (unlisted !== undefined) await this.#reloadFile(directory.service, readTrusted)
    if (this.#errors.size > 0) throw new Error([...this.#errors.values()].join('; '))
  }

  async #reloadFile(path: string, read: () => Promise<Partial<Trust>>): Promise<void> {
    const version = await stat(path).then(({ ino, size, ctimeMs }) => `${ino} ${size} ${ctimeMs}`, messageOf)
    if (version === this.#versions.get(path)) return
    this.#versions.set(path, version)
    try {
      this.#apply(await read())
      this.#errors.delete(path)
    } catch (err) {
      this.#errors.set(path, `could not reload ${path}: ${messageOf(err)}. Trust is unchanged until you fix the file`)
    }
  }

  #apply(change: Partial<Trust>): void {
    const before = this.#trust
    this.#trust = { ...before, ...change }
    this.#init.setTrust(this.#trust)
    for (const kind of ['trusted', 'revoked'] as const) {
      const peers = this.#trust[kind].join(', ')
      if (peers !== before[kind].join(', ')) this.#init.log.info(`${kind} peers: ${peers || 'none'}`)
    }
  }

  #listedIn(text: string): readonly PeerId[] {
    const { directory, env } = this.#init
    return trustedIn(applyEnvironment(parseServiceConfig(text, directory.service), env))
  }
}

function trustedIn({ consensus }: ServiceConfig): readonly PeerId[] {
  const trusted = consensus.crdt?.trustedPeers ?? []
  return trusted === '*' ? ['*'] : trusted
}
