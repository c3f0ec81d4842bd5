import { stat } from 'node:fs/promises'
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
  parseByteSize,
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
const CONSENSUS = ['raft', 'crdt'] as const
const DATASTORES = ['leveldb', 'badger', 'badger3', 'pebble'] as const

export class Init extends ServiceCommand {
  static override summary = 'Creates a configuration and generates an identity'
  static override usage = '[http-source-url]'
  static override args = { source: arg({ description: 'URL of a configuration to refer to' }) }
  static override flags = {
    consensus: string({ default: 'crdt', summary: "select consensus: 'crdt' or 'raft'" }),
    datastore: string({
      default: 'leveldb',
      summary:
        "select datastore: 'leveldb', which is the one this peer has; 'badger', 'badger3' or 'pebble' for a Go peer"
    }),
    'custom-secret': bool({ char: 's', summary: 'prompt for the cluster secret (when no source specified)' }),
    peers: string({ summary: 'comma-separated list of multiaddresses to init with (see help)' }),
    force: bool({ char: 'f', summary: 'overwrite configuration without prompting' }),
    randomports: bool({ summary: 'configure random ports to listen on instead of defaults' }),
    'embedded-ipfs': bool({ summary: 'run an IPFS node beside the peer, so that no other is needed' }),
    'ipfs-profile': string({ summary: "network of that node: 'online' (default), 'private', 'loopback' or 'offline'" }),
    storage: string({ summary: 'disk space that the IPFS node may use, such as 500GB' })
  }
  static override description = `
Creates the configuration of a peer (service.json) with all options at their
defaults, and its identity (identity.json) if there is none yet. Environment
variables such as CLUSTER_PEERNAME are written into the file.

With a URL, the file only refers to that URL: the configuration is fetched from
there each time the peer starts.

All peers of a cluster share a secret. A new one is generated unless it is given
in CLUSTER_SECRET or, with --custom-secret, typed in.

--peers takes the addresses of other peers, each with its /p2p/ part. They are
written to the file "peerstore", and their IDs become the trusted peers of crdt
or the first members of raft.

--embedded-ipfs creates a peer that runs an IPFS node of its own, and that
replaces the replicas of a peer that has been down for 10 minutes. The node
may fill its file system, less a reserve, unless --storage sets a limit.
It joins the public IPFS network, where anyone can fetch pinned content by its
CID. With --ipfs-profile private, it connects only to the nodes of the cluster.

An existing identity is kept, even with --force. To get a new one, remove
identity.json first.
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
  if (ipfsNode === undefined) throw new ExitError('error: --ipfs-profile needs --embedded-ipfs')
  if (source !== '') {
    throw new ExitError(
      'error: --ipfs-profile cannot be written into a remote configuration: set CLUSTER_IPFSNODE_PROFILE for the daemon'
    )
  }
  ipfsNode.profile = profile
}

function readStorage(text: string, source: string): number {
  if (source !== '') {
    throw new ExitError(
      'error: --storage cannot be written into a remote configuration: set CLUSTER_LIMITS_STORAGE for the daemon'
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
