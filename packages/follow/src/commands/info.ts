import { redactUrl, stringify } from '@ipfs-cluster/api'
import { messageOf, plainLine, toError } from '@ipfs-cluster/runtime'
import { checkFormat, ConfigError, loadIdentity, overrideIdentity } from '@ipfs-cluster/config'
import type { ServiceConfig } from '@ipfs-cluster/config'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { encodingFlag, isJson } from '../encoding.ts'
import { API_TIMEOUT, followerClient } from '../api.ts'
import { FollowCommand } from '../command.ts'
import { isIpfsOnline } from '../ipfs/wait.ts'
import { formatProgress, progressOf } from '../pinset/progress.ts'
import type { Progress } from '../pinset/progress.ts'
import { baseConfig, readSettings } from '../settings.ts'
import type { FollowerSettings } from '../settings.ts'
import { followerConfig } from '../template/follower-config.ts'
import { loadTemplate } from '../template/load.ts'
import { withScheme } from '../template/source.ts'

/** The state of a follower. */
interface Info {
  readonly config: ServiceConfig
  readonly source: string
  readonly isAvailable: boolean
  readonly peerOnline: boolean
  readonly ipfsOnline: boolean
  /** Undefined if the peer is offline. */
  readonly progress: Progress | undefined
}

export class Information extends FollowCommand {
  static override summary = 'displays information for this peer'
  static override usage = ''
  static override flags = { enc: encodingFlag }
  static override description = `
Prints the follower's directory and configuration URL, and checks that the
URL is reachable. Also reports whether the peer and its IPFS node are
running, and how much of the pinset is pinned.
`

  async run(): Promise<void> {
    const asJson = isJson(this.input(Information).flags.enc)
    await this.requireInitialized()
    const { config, isAvailable, source } = await this.reading(() => this.#configure())
    const client = followerClient(this.directory, this.context.env)
    const [peerOnline, progress, ipfsOnline] = await Promise.all([
      client.version(timeoutOptions()).then(
        () => true,
        () => false
      ),
      client.pinCounts(timeoutOptions()).then(progressOf, () => undefined),
      isIpfsOnline(config.ipfsConnector.ipfshttp.nodeMultiaddress, API_TIMEOUT)
    ])
    const info: Info = { config, source, isAvailable, peerOnline, ipfsOnline, progress }
    await (asJson ? this.#printJson(info) : this.#print(info))
  }

  async #configure(): Promise<Pick<Info, 'config' | 'isAvailable' | 'source'>> {
    const { directory } = this
    await checkFormat(directory)
    const settings = await readSettings(directory)
    const { env } = this.context
    const { template, isAvailable } = await this.#template(settings)
    const { ipfsNode } = settings
    const isOwn = ipfsNode?.enabled === true && env['CLUSTER_IPFSHTTP_NODEMULTIADDRESS'] === undefined
    const config = followerConfig(template, { directory, env, ...(isOwn && { ipfsNode }) })
    return { config, isAvailable, source: redactUrl(settings.source) }
  }

  /** Falls back to the defaults if the source does not respond and there is no copy, e.g. on an offline machine. */
  async #template({ source }: FollowerSettings): Promise<{ template: ServiceConfig; isAvailable: boolean }> {
    try {
      const template = await loadTemplate(this.directory, source === '' ? '' : withScheme(source))
      this.printStale(template)
      return { template: template.config, isAvailable: template.stale === undefined }
    } catch (err) {
      if (!isUnreachable(err)) throw err
      // Unlike an offline machine, a certificate problem is not obvious and does not go away.
      const reason = messageOf(toError(err).cause)
      if (/certificate|SSL/.test(reason))
        this.context.stderr.write(`warning: ${redactUrl(source)}: ${plainLine(reason)}\n`)
      return { template: baseConfig(), isAvailable: false }
    }
  }

  #print({ source, isAvailable, peerOnline, ipfsOnline, progress }: Info): void {
    const state = isAvailable ? 'Available' : 'failed retrieving configuration source'
    this.print(`Information about follower peer for Cluster "${this.cluster}":\n`)
    this.print(`Config folder: ${this.directory.path}`)
    this.print(`Config source URL: ${state} (${source})`)
    this.print(`Cluster Peer online: ${peerOnline}`)
    this.print(`IPFS peer online: ${ipfsOnline}`)
    if (progress !== undefined) this.context.stderr.write(`${formatProgress(progress)}\n`)
  }

  async #printJson({ config, source, isAvailable, peerOnline, ipfsOnline, progress }: Info): Promise<void> {
    const identity = await this.reading(() => loadIdentity(this.directory.identity))
    const { trustedPeers = [] } = config.consensus.crdt ?? {}
    const document = {
      cluster: this.cluster,
      id: identity === undefined ? null : overrideIdentity(identity, this.context.env).id,
      config_directory: this.directory.path,
      config_source: source,
      config_source_available: isAvailable,
      trusted_peers: trustedPeers === '*' ? ['*'] : trustedPeers,
      ipfs_node: config.ipfsConnector.ipfshttp.nodeMultiaddress,
      peer_online: peerOnline,
      ipfs_online: ipfsOnline,
      pins: progress === undefined ? null : { ...progress }
    }
    this.print(stringify(document, 2))
  }
}

function timeoutOptions(): AbortOptions {
  return { signal: AbortSignal.timeout(API_TIMEOUT) }
}

function isUnreachable(err: unknown): boolean {
  return err instanceof ConfigError && err.fault.path[0] === 'source' && err.cause !== undefined
}
