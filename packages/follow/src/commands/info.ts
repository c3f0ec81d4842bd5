import { readdir, stat } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { formatByteSize, formatGoDuration, redactUrl, stringify } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { checkFormat, ConfigError, loadIdentity, overrideIdentity } from '@ipfs-cluster/config'
import type { IpfsNodeConfig, ServiceConfig } from '@ipfs-cluster/config'
import { ipfsHttp } from '@ipfs-cluster/core/ipfs'
import type { IpfsHttpInit } from '@ipfs-cluster/core/ipfs'
import { messageOf, plainLine, toError } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { API_TIMEOUT, followerClient } from '../api.ts'
import { FollowCommand } from '../command.ts'
import { encodingFlag, isJson } from '../encoding.ts'
import { readReplacement, replacementWarning } from '../former/replacement.ts'
import { connectorInitOf, embeddedNodeOf } from '../ipfs/connector.ts'
import { chooseNode, exposureWarning, isPrivate } from '../ipfs/node.ts'
import { formatRates } from '../ipfs/rates.ts'
import { isIpfsOnline } from '../ipfs/wait.ts'
import { formatSize, progressOf } from '../pinset/progress.ts'
import type { Progress } from '../pinset/progress.ts'
import { liveStatus, savedStatus } from '../pinset/status.ts'
import type { SyncStatus } from '../pinset/status.ts'
import { hasStore } from '../pinset/stored.ts'
import { baseConfig, readSettings } from '../settings.ts'
import type { FollowerSettings } from '../settings.ts'
import { followerConfig } from '../template/follower-config.ts'
import { loadTemplate } from '../template/load.ts'
import { withScheme } from '../template/source.ts'

/** The setup of a follower, read from its files and the published configuration. */
interface Setup {
  readonly id: PeerId | undefined
  readonly settings: FollowerSettings
  readonly config: ServiceConfig
  readonly connector: IpfsHttpInit & { nodeMultiaddress: string }
  readonly source: string
  readonly isAvailable: boolean
  /** The storage budget in bytes. */
  readonly budget: number | undefined
  /** The embedded IPFS node; undefined with Kubo. */
  readonly node: IpfsNodeConfig | undefined
  readonly warnings: readonly string[]
}

/** The state of a follower. */
interface Info extends Setup, SyncStatus {
  readonly peerOnline: boolean
  readonly ipfsOnline: boolean
  /** Undefined if the peer is offline. */
  readonly progress: Progress | undefined
  /** The size of the IPFS repository in bytes. Undefined if Kubo is offline. */
  readonly diskUse: number | undefined
}

export class Information extends FollowCommand {
  static override summary = 'displays information for this peer'
  static override usage = ''
  static override flags = { enc: encodingFlag }
  static override description = `
Prints the follower's directory and configuration URL, and checks that the
URL is reachable. Also reports whether the peer and its IPFS node are
running, the limits and the disk use, the number of stored, pending and
failing pins, and the last contact with a trusted peer.
`

  async run(): Promise<void> {
    const asJson = isJson(this.input(Information).flags.enc)
    await this.requireInitialized()
    const setup = await this.reading(() => this.#readSetup())
    const { directory } = this
    const client = followerClient(directory, this.context.env)
    const [peerOnline, progress, isResponding, status] = await Promise.all([
      client.version(timeoutOptions()).then(
        () => true,
        () => false
      ),
      client.pinCounts(timeoutOptions()).then(progressOf, () => undefined),
      isIpfsOnline(setup.connector.nodeMultiaddress, API_TIMEOUT),
      liveStatus({ directory, client, peerId: setup.id ?? '' }, timeoutOptions()).catch(() => savedStatus(directory))
    ])
    // An embedded node ends with its follower, so a node that responds at its address afterwards is another one.
    const ipfsOnline =
      isResponding && (peerOnline || (await chooseNode(setup.settings, this.context.env)).kind === 'kubo')
    const diskUse = await this.#diskUse(setup, ipfsOnline)
    const info: Info = { ...setup, ...status, peerOnline, ipfsOnline, progress, diskUse }
    if (asJson) this.#printJson(info)
    else this.#print(info)
    for (const warning of info.warnings) this.context.stderr.write(`warning: ${warning}\n`)
  }

  async #readSetup(): Promise<Setup> {
    const { directory, commandLine } = this
    const { env } = this.context
    await checkFormat(directory)
    const settings = await readSettings(directory)
    const { template, isAvailable } = await this.#template(settings)
    const node = embeddedNodeOf(settings, env)
    const identity = await loadIdentity(directory.identity)
    const replacement = await readReplacement(directory)
    const usesKubo = node === undefined && (await hasStore(directory))
    const warnings = [
      replacement && replacementWarning(replacement, commandLine),
      isPrivate(template) && (node !== undefined || usesKubo) ? exposureWarning(node, env, commandLine) : undefined
    ]
    return {
      id: identity && overrideIdentity(identity, env).id,
      settings,
      config: followerConfig(template, { directory, env, ipfsNode: node }),
      connector: connectorInitOf(template, settings, { directory, env }),
      source: redactUrl(settings.source),
      isAvailable,
      budget: settings.budget,
      node,
      warnings: warnings.filter((warning) => warning !== undefined)
    }
  }

  async #diskUse({ connector, node }: Setup, ipfsOnline: boolean): Promise<number | undefined> {
    const reported = ipfsOnline ? await repoSizeOf(connector).catch(() => undefined) : undefined
    return reported ?? (node && (await sizeOfDirectory(resolve(this.directory.path, node.repo)).catch(() => undefined)))
  }

  /** Falls back to the defaults if the source does not respond and there is no copy, e.g. on an offline machine. */
  async #template({ source }: FollowerSettings): Promise<{ template: ServiceConfig; isAvailable: boolean }> {
    try {
      const template = await loadTemplate(this.directory, source === '' ? '' : withScheme(source))
      this.printStale(template)
      return { template: template.config, isAvailable: template.stale === undefined }
    } catch (err) {
      if (!isUnreachable(err)) throw err
      // A certificate problem gets a warning, because unlike an offline machine, it is not obvious and does not go
      // away.
      const reason = messageOf(toError(err).cause)
      if (/certificate|SSL/.test(reason))
        this.context.stderr.write(`warning: ${redactUrl(source)}: ${plainLine(reason)}\n`)
      return { template: baseConfig(), isAvailable: false }
    }
  }

  #print(info: Info): void {
    const { source, isAvailable, peerOnline, ipfsOnline, budget, node } = info
    const state = isAvailable ? 'Available' : 'failed retrieving configuration source'
    this.print(`Information about follower peer for Cluster "${this.cluster}":\n`)
    this.print(`Config folder: ${this.directory.path}`)
    this.print(`Config source URL: ${state} (${source})`)
    this.print(`Cluster Peer online: ${peerOnline}`)
    this.print(`IPFS peer online: ${ipfsOnline}`)
    // For a follower that the Go release could run, standard output stays the same, because scripts parse it.
    const isAsInGo = budget === undefined && node === undefined
    const { stdout, stderr } = this.context
    if (isAsInGo && !peerOnline && info.lastContact === 0) return
    const sink = isAsInGo ? stderr : stdout
    for (const line of detailsOf(info)) sink.write(`${line}\n`)
  }

  #printJson(info: Info): void {
    const { id, config, source, isAvailable, peerOnline, ipfsOnline, progress, node, lastContact } = info
    const { trustedPeers = [] } = config.consensus.crdt ?? {}
    const document = {
      cluster: this.cluster,
      id: id ?? null,
      config_directory: this.directory.path,
      config_source: source,
      config_source_available: isAvailable,
      trusted_peers: trustedPeers === '*' ? ['*'] : trustedPeers,
      ipfs_node: config.ipfsConnector.ipfshttp.nodeMultiaddress,
      peer_online: peerOnline,
      ipfs_online: ipfsOnline,
      storage_budget: info.budget ?? null,
      upload_rate: node?.uploadRate || null,
      download_rate: node?.downloadRate || null,
      disk_use: info.diskUse ?? null,
      pins: progress === undefined ? null : { ...progress, pending: pendingOf(progress) },
      synced: info.isSynced,
      last_contact: lastContact === 0 ? null : new Date(lastContact).toISOString(),
      warnings: [...info.warnings]
    }
    this.print(stringify(document, 2))
  }
}

function detailsOf({ budget, node, diskUse, progress, isSynced, lastContact }: Info): string[] {
  const owner = node === undefined ? ', including your own content in Kubo' : ''
  // The pinset can arrive before the first ping, so a synced follower without a ping reports its last contact as
  // unknown.
  const noContact = isSynced ? 'unknown' : 'never'
  const counts = progress && `${progress.pinned} stored, ${pendingOf(progress)} pending, ${progress.failed} failing`
  return [
    `Storage budget: ${budget === undefined ? 'none' : formatByteSize(budget)}`,
    `Bandwidth limits: ${formatRates(node) ?? 'none'}`,
    `Disk use: ${diskUse === undefined ? 'unknown' : formatSize(diskUse) + owner}`,
    `Pinset: ${isSynced ? 'synced' : 'not synced yet'}`,
    `Pins: ${counts ?? 'unknown while the follower is stopped'}`,
    `Last contact with a trusted peer: ${lastContact === 0 ? noContact : describeContact(lastContact)}`
  ]
}

function pendingOf({ total, pinned, failed }: Progress): number {
  return total - pinned - failed
}

function describeContact(time: number): string {
  const minutes = Math.max(0, Math.floor((Date.now() - time) / 60_000))
  const age = minutes === 0 ? 'less than a minute' : formatGoDuration(minutes * 60_000).replace(/0s$/, '')
  return `${age} ago (${new Date(time).toISOString().replace(/\.\d+/, '')})`
}

async function repoSizeOf(connector: IpfsHttpInit): Promise<number> {
  const ipfs = ipfsHttp(connector)({})
  try {
    return Number((await ipfs.repoStat(timeoutOptions())).repoSize)
  } finally {
    await ipfs.stop?.()
  }
}

async function sizeOfDirectory(path: string): Promise<number> {
  let size = 0
  for (const entry of await readdir(path, { recursive: true, withFileTypes: true }))
    if (entry.isFile()) size += (await stat(join(entry.parentPath, entry.name))).size
  return size
}

function timeoutOptions(): AbortOptions {
  return { signal: AbortSignal.timeout(API_TIMEOUT) }
}

function isUnreachable(err: unknown): boolean {
  return err instanceof ConfigError && err.fault.path[0] === 'source' && err.cause !== undefined
}
