import { stat } from 'node:fs/promises'
import { parseByteSize } from '@ipfs-cluster/api'
import { arg, bool, ExitError, string } from '@ipfs-cluster/cli-kit'
import type { FlagValues } from '@ipfs-cluster/cli-kit'
import {
  applyEnvironment,
  createIdentity,
  decodeSecret,
  defaultServiceConfig,
  environmentNotices,
  formatServiceConfig,
  formatSource,
  IPFS_NODE_PROFILES,
  makeDirectory,
  overrideIdentity,
  saveIdentity,
  writeFileAtomic
} from '@ipfs-cluster/config'
import type { ServiceConfig, ServiceConfigInit } from '@ipfs-cluster/config'
import { describeProfile, during, failure } from '@ipfs-cluster/daemon'
import type { ComponentLogger } from '@ipfs-cluster/runtime'
import { ServiceCommand } from '../command.ts'
import { randomizePorts } from '../init/random-ports.ts'
import { peersOf, readPeerAddress } from '../peer-address.ts'
import type { PeerAddress } from '../peer-address.ts'
import { Prompt } from '../prompt.ts'

const OVERWRITE = 'The configuration file will be overwritten. Continue? [y/n]:'
/** Milliseconds: longer than a reboot. */
const REPAIR_GRACE_PERIOD = 10 * 60_000
/** Milliseconds. */
const TRASH_RETENTION = 24 * 3_600_000
const CONSENSUS = ['raft', 'crdt'] as const
const DATASTORES = ['leveldb', 'badger', 'badger3', 'pebble'] as const

export class Init extends ServiceCommand {
  static override summary = 'Creates a configuration and generates an identity'
  static override usage = '[http-source-url]'
  static override args = { source: arg({ description: 'URL of a remote configuration' }) }
  static override flags = {
    consensus: string({ default: 'crdt', summary: "select consensus: 'crdt' or 'raft'" }),
    datastore: string({
      default: 'leveldb',
      summary: "select datastore: 'leveldb' (use 'badger', 'badger3' or 'pebble' only to configure a Go peer)"
    }),
    'custom-secret': bool({ char: 's', summary: 'prompt for the cluster secret (when no source specified)' }),
    peers: string({ summary: 'comma-separated list of multiaddresses to init with (see help)' }),
    force: bool({ char: 'f', summary: 'overwrite configuration without prompting' }),
    randomports: bool({ summary: 'configure random ports to listen on instead of defaults' }),
    'embedded-ipfs': bool({ summary: 'use the embedded IPFS node instead of a separate Kubo daemon' }),
    'ipfs-profile': string({
      summary: "network profile of the embedded IPFS node: 'online' (default), 'private', 'loopback' or 'offline'"
    }),
    storage: string({ summary: 'maximum disk space for the IPFS node, such as 500GB' })
  }
  static override description = `
Creates a configuration file (service.json) with default settings, and
generates the peer's identity (identity.json). Settings from environment
variables, such as CLUSTER_PEERNAME, are saved in service.json.

If you pass a URL, service.json contains only that URL. The peer then
downloads its configuration each time it starts.

All peers of a cluster must use the same secret. By default, this command
generates a new secret. To use an existing secret, set CLUSTER_SECRET, or
pass --custom-secret to enter it at a prompt.

Use --peers to save the addresses of other peers in the "peerstore" file.
Each address must end in /p2p/PEER_ID. With CRDT consensus, the new peer
trusts these peers. With Raft, they are the initial members of the cluster.

Use --embedded-ipfs to run the embedded IPFS node instead of Kubo. This flag
also enables automatic repair, which reallocates the pins of any peer that has
been down for 10 minutes, and the trash, which keeps the content of removed
pins for 24 hours.

The embedded node can use nearly all of the free disk space unless you set a
limit with --storage.

The embedded node joins the public IPFS network, where anyone who knows a CID
can fetch its content. To keep content within the cluster, pass
--ipfs-profile private.

The command never overwrites an existing identity, even with --force. To
generate a new identity, delete identity.json first.
`

  async run(): Promise<void> {
    const { flags, args } = this.input(Init)
    const kind = readKind(flags)
    const existed = {
      config: await mayExist(this.directory.service),
      identity: await mayExist(this.directory.identity)
    }
    // A peer may be running in an existing directory.
    const lock = existed.config || existed.identity ? await this.lock() : undefined
    try {
      using prompt = new Prompt(this.context)
      if (existed.config && !flags.force && !(await prompt.confirm(OVERWRITE))) {
        this.#print('nothing was changed')
        return
      }
      await this.#create(kind, flags, args.source ?? '', prompt, existed.identity)
    } finally {
      await lock?.release()
    }
  }

  async #create(
    kind: ServiceConfigInit,
    flags: Flags,
    source: string,
    prompt: Prompt,
    hasIdentity: boolean
  ): Promise<void> {
    const log = this.openLog()
    const config = await this.#configure(kind, flags, source, prompt)
    if (source === '')
      for (const notice of environmentNotices(config, this.context.env)) log.forComponent('config').warn(notice)
    const peers = readPeers(flags.peers)
    if (flags.peers !== '') trustPeers(config, peers)
    await during('saving default configuration', () => this.#saveConfig(config, source, log))
    if (!hasIdentity) await this.#saveIdentity(log)
    // A remote configuration contains the addresses of its peers.
    if (source !== '') return
    await this.#savePeerstore(peers)
    if (config.ipfsNode?.enabled !== true) return
    const { profile } = config.ipfsNode
    this.#print(describeProfile(profile))
    if (profile === 'online') this.#print('to keep content within the cluster, set ipfs_node.profile to "private".')
  }

  async #configure(kind: ServiceConfigInit, flags: Flags, source: string, prompt: Prompt): Promise<ServiceConfig> {
    const defaults = defaultServiceConfig(kind)
    if (flags['embedded-ipfs']) {
      defaults.cluster.disableRepinning = false
      defaults.cluster.repair.after = REPAIR_GRACE_PERIOD
      defaults.cluster.trashRetention = TRASH_RETENTION
    }
    if (flags.randomports) await during('randomizing ports', () => randomizePorts(defaults))
    const config = await during('applying environment variables to configuration', () =>
      applyEnvironment(defaults, this.context.env)
    )
    if (flags.storage !== '') config.limits.storage = readStorage(flags.storage, source)
    if (flags['ipfs-profile'] !== '') setProfile(config, flags['ipfs-profile'], source)
    if (flags['custom-secret'] && source === '') {
      const text = await prompt.ask('Enter cluster secret (32-byte hex string): ')
      config.cluster.secret = await during('parsing user-provided secret', () => decodeSecret(text))
    }
    return config
  }

  async #saveConfig(config: ServiceConfig, source: string, log: ComponentLogger): Promise<void> {
    if (config.cluster.secret === undefined) {
      log.forComponent('cluster').warn('Cluster secret is empty, cluster will start on unprotected network.')
    }
    const text = source === '' ? formatServiceConfig(config) : formatSource(source)
    log.forComponent('config').info('Saving configuration')
    await makeDirectory(this.directory.path)
    await writeFileAtomic(this.directory.service, text, 0o600)
    this.#print(`configuration written to ${this.directory.service}.`)
  }

  async #saveIdentity(log: ComponentLogger): Promise<void> {
    const created = await createIdentity()
    const identity = await during('applying environment variables to the identity', () =>
      overrideIdentity(created, this.context.env)
    )
    log.forComponent('config').info('Saving identity')
    await during('saving identity.json', () => saveIdentity(this.directory.identity, identity))
    this.#print(`new identity written to ${this.directory.identity}`)
  }

  async #savePeerstore(peers: readonly PeerAddress[]): Promise<void> {
    if (peers.some(({ peer }) => peer === undefined)) {
      throw failure('getting AddrInfos from peer multiaddresses', new Error('invalid p2p multiaddr'))
    }
    const text = peers.map(({ address }) => `${address}\n`).join('')
    await during('saving peers to peerstore', () => writeFileAtomic(this.directory.peerstore, text, 0o644))
    this.#print(
      peers.length > 0
        ? `peerstore written to ${this.directory.peerstore} with ${peers.length} entries.`
        : `new empty peerstore written to ${this.directory.peerstore}.`
    )
  }

  #print(text: string): void {
    this.context.stderr.write(`${text}\n`)
  }
}

/** False if there is certainly no such file. */
async function mayExist(path: string): Promise<boolean> {
  try {
    await stat(path)
    return true
  } catch (err) {
    return (err as NodeJS.ErrnoException).code !== 'ENOENT'
  }
}

type Flags = FlagValues<typeof Init.flags>

function readKind(flags: Flags): ServiceConfigInit {
  const consensus = CONSENSUS.find((word) => word === flags.consensus)
  if (consensus === undefined) {
    throw new ExitError("error choosing consensus: flag value must be set to 'raft' or 'crdt'")
  }
  const datastore = DATASTORES.find((word) => word === flags.datastore)
  if (datastore === undefined) {
    throw new ExitError(
      "error choosing datastore: flag value must be set to 'leveldb', 'badger', 'badger3' or 'pebble'"
    )
  }
  return { consensus, datastore, ipfsNode: flags['embedded-ipfs'] }
}

function setProfile({ ipfsNode }: ServiceConfig, text: string, source: string): void {
  const profile = IPFS_NODE_PROFILES.find((word) => word === text)
  if (profile === undefined)
    throw new ExitError(`error choosing --ipfs-profile: use one of ${IPFS_NODE_PROFILES.join(', ')}`)
  if (ipfsNode === undefined) throw new ExitError('error: --ipfs-profile requires --embedded-ipfs')
  if (source !== '') {
    throw new ExitError(
      'error: --ipfs-profile cannot be used with a remote configuration. Set CLUSTER_IPFSNODE_PROFILE when ' +
        'you start the daemon'
    )
  }
  ipfsNode.profile = profile
}

function readStorage(text: string, source: string): number {
  if (source !== '') {
    throw new ExitError(
      'error: --storage cannot be used with a remote configuration. Set CLUSTER_LIMITS_STORAGE when you ' +
        'start the daemon'
    )
  }
  if (/^\s*[1-9]\d{0,5}\s*$/.test(text))
    throw new ExitError(`error parsing --storage: add a unit, as in ${text.trim()}GB`)
  try {
    return parseByteSize(text)
  } catch {
    throw new ExitError(`error parsing --storage: ${JSON.stringify(text)} is not a size such as 500GB or 2TiB`)
  }
}

function readPeers(list: string): PeerAddress[] {
  if (list === '') return []
  return list.split(',').map((item) => {
    const address = item.trim()
    try {
      return readPeerAddress(address)
    } catch (err) {
      throw failure(`parsing peer multiaddress: ${address}`, err)
    }
  })
}

function trustPeers({ consensus: { crdt, raft } }: ServiceConfig, peers: readonly PeerAddress[]): void {
  if (crdt !== undefined) crdt.trustedPeers = peersOf(peers)
  if (raft !== undefined) raft.initPeerset = peersOf(peers)
}
