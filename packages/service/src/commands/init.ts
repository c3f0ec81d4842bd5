import { stat } from 'node:fs/promises'
import { INVITATION_PREFIX, isLocalAddress } from '@ipfs-cluster/api'
import { arg, bool, ExitError, Prompt, shellWord, string } from '@ipfs-cluster/cli-kit'
import type { FlagValues } from '@ipfs-cluster/cli-kit'
import {
  checkFormat,
  createIdentity,
  decodeSecret,
  defaultServiceConfig,
  environmentNotices,
  formatServiceConfig,
  formatSource,
  loadIdentity,
  makeDirectory,
  overrideIdentity,
  saveIdentity,
  writeFileAtomic
} from '@ipfs-cluster/config'
import type { Identity, ServiceConfig, ServiceConfigInit } from '@ipfs-cluster/config'
import { chooseConsensus, describeProfile, during, failure, GO_ENGINES } from '@ipfs-cluster/daemon'
import type { ComponentLogger } from '@ipfs-cluster/runtime'
import { ServiceCommand } from '../command.ts'
import { readConsensus } from '../consensus-flag.ts'
import { join } from '../init/join.ts'
import { configureMachine, machineFlags } from '../init/machine-flags.ts'
import {
  checkLocalSocket,
  enableRepair,
  enableTrash,
  listenOnIpv6,
  protectNode,
  refuseOtherOrigins,
  requireInvitations
} from '../init/presets.ts'
import { peersOf, readPeerAddress } from '../peer-address.ts'
import type { PeerAddress } from '../peer-address.ts'

const OVERWRITE = 'The configuration file will be overwritten. Continue? [y/n]:'
const DATASTORES = ['leveldb', 'badger', 'badger3', 'pebble'] as const

/** Flags for the settings that an invitation provides. */
const CLUSTER_FLAGS = ['production', 'consensus', 'datastore', 'custom-secret']

/** The flags that cannot be used with a remote configuration, with the variable that replaces each. */
const LOCAL_FLAGS: Readonly<Record<string, string>> = {
  join: '',
  production: '',
  'ipfs-profile': 'CLUSTER_IPFSNODE_PROFILE',
  storage: 'CLUSTER_LIMITS_STORAGE',
  tag: 'CLUSTER_TAGS_TAGS',
  'api-address': 'CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS',
  'tls-cert': 'CLUSTER_RESTAPI_SSLCERTFILE',
  'tls-key': 'CLUSTER_RESTAPI_SSLKEYFILE'
}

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
    production: bool({ summary: 'create a cluster that requires invitations and credentials' }),
    join: string({ summary: 'join a cluster with this invitation: a token, a file, or - for standard input' }),
    ...machineFlags
  }
  static override description = `
Creates a configuration file (service.json) with default settings, and
generates the peer's identity (identity.json). Settings from environment
variables, such as CLUSTER_PEERNAME, are saved in service.json.

Unlike in the Go release, web pages of other origins cannot use the APIs, and
repair reallocates the pins of any peer that has been down for 10 minutes. To
get the defaults of the Go release, select one of its engines with --datastore.

Use --production for the first peer of a cluster that keeps real data. The
peer trusts only the peers that you invite with "ipfs-cluster-ctl peers
invite". Its APIs require credentials, except through a local socket that
only the peer's account can open. Repair and the trash are on.

Use --join to create a peer from an invitation. It gets the secret and the
shared settings of the cluster, and the same kind of IPFS node as the inviting
peer. If the command is interrupted, repeat it. If the invitation lacks an
address at which this machine can reach that peer, add one with --peers.

With either flag, the peer also listens on IPv6 if the machine has it. So does
the REST API at --api-address 0.0.0.0:PORT, if it requires credentials.

If you pass a URL, service.json contains only that URL. The peer then
downloads its configuration each time it starts.

All peers of a cluster must use the same secret. By default, this command
generates a new secret. To use an existing secret, set CLUSTER_SECRET, or
pass --custom-secret to enter it at a prompt.

Use --peers to save the addresses of other peers in the "peerstore" file.
Each address must end in /p2p/PEER_ID. With CRDT consensus, the new peer
trusts these peers. With Raft, they are the initial members of the cluster.

Use --embedded-ipfs to run the embedded IPFS node instead of Kubo. This flag
also enables the trash, which keeps the content of removed pins for 24 hours.
The APIs of the peer and of its node then require credentials, except through
the local socket. To leave them open, set CLUSTER_PROTECTAPIS=false.

The embedded node can use nearly all of the free disk space unless you set a
limit with --storage.

The embedded node joins the public IPFS network, where anyone who knows a CID
can fetch its content. To keep content within the cluster, pass
--ipfs-profile private. That is the default with --production.

To switch the consensus of an existing peer, pass --force and --consensus. The
old pinset is kept but not used, and the command prints how to carry it over.

The command never overwrites an existing identity, even with --force. To
generate a new identity, delete identity.json first.
`

  async run(): Promise<void> {
    const { flags, args, given } = this.input(Init)
    const kind = readKind(flags)
    const source = args.source ?? ''
    checkCombination(given, source)
    if (await mayExist(this.directory.format)) await during('checking the directory', () => checkFormat(this.directory))
    const existed = {
      config: await mayExist(this.directory.service),
      identity: await mayExist(this.directory.identity)
    }
    if (given.has('join')) return this.#join(flags, given)
    // A peer may be running in an existing directory, so the command locks it first.
    const lock = existed.config || existed.identity ? await this.lock() : undefined
    try {
      using prompt = new Prompt(this.context)
      if (existed.config && !flags.force && !(await prompt.confirm(OVERWRITE))) {
        this.#print('nothing was changed')
        return
      }
      await this.#create(kind, flags, source, prompt, existed.identity)
      // Containers pass --consensus whenever service.json is missing, so the flag counts as a decision to switch only
      // with an existing file or --force.
      if (given.has('consensus') && source === '' && (existed.config || flags.force)) await this.#choose(kind)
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
    if (source === '') this.#logNotices(config, log)
    const peers = readPeers(flags.peers)
    if (flags.peers !== '') trustPeers(config, peers)
    // The configuration of a production peer lists its ID, so the identity is needed before the configuration is saved.
    const identity = flags.production ? await this.#identity(hasIdentity) : undefined
    if (identity !== undefined) requireInvitations(config, identity.id)
    await during('saving default configuration', () => this.#saveConfig(config, source, log))
    if (!hasIdentity) await this.#saveIdentity(identity ?? (await this.#identity(false)), log)
    // A remote configuration contains the addresses of its peers, so no peerstore is written.
    if (source !== '') return
    await this.#savePeerstore(peers)
    this.#describe(config, flags, flags.production)
    if (flags.production) this.#print('start the daemon, then add peers with "ipfs-cluster-ctl peers invite".')
  }

  async #choose({ consensus }: ServiceConfigInit): Promise<void> {
    const warning = await during('recording the consensus', () => chooseConsensus(this.directory, consensus))
    if (warning !== undefined) this.#print(`warning: ${warning}.`)
  }

  async #join(flags: Flags, given: ReadonlySet<string>): Promise<void> {
    const { directory, context: io } = this
    const log = this.openLog()
    const isEmbedded = given.has('embedded-ipfs') ? flags['embedded-ipfs'] : given.has('ipfs-profile') || undefined
    const configure = (base: ServiceConfig, requiresCredentials: boolean): Promise<ServiceConfig> =>
      configureMachine(base, flags, { env: io.env, requiresCredentials })
    const { config, addresses, requiresCredentials } = await join(flags.join, {
      directory,
      io,
      isEmbedded,
      peers: flags.peers,
      configure
    })
    this.#logNotices(config, log)
    await this.#savePeerstore(addresses.map(readPeerAddress))
    // service.json is written last, because a join can be repeated until this file exists.
    await during('saving the configuration', () => this.#saveConfig(config, '', log))
    this.#describe(config, flags, requiresCredentials)
    this.#print('the cluster has accepted this peer. Start the daemon.')
  }

  async #configure(kind: ServiceConfigInit, flags: Flags, source: string, prompt: Prompt): Promise<ServiceConfig> {
    const defaults = defaultServiceConfig(kind)
    const hasPreset = flags['embedded-ipfs'] || flags.production
    // A file for a Go peer gets the defaults of the Go release.
    const isForGo = !hasPreset && GO_ENGINES.some((engine) => engine === kind.datastore)
    if (!isForGo) refuseOtherOrigins(defaults)
    // A script that turns repair on with Go's variable expects no grace period.
    if (hasPreset || !(isForGo || this.context.env['CLUSTER_DISABLEREPINNING'])) enableRepair(defaults)
    if (hasPreset) enableTrash(defaults)
    // A production cluster requires credentials through a fact, which also binds the other peers.
    defaults.cluster.protectApis = flags['embedded-ipfs'] && !flags.production
    if (flags.production && defaults.ipfsNode !== undefined) defaults.ipfsNode.profile = 'private'
    if (flags.production) listenOnIpv6(defaults)
    const config = await configureMachine(defaults, flags, {
      env: this.context.env,
      requiresCredentials: flags.production
    })
    if (flags.production || config.cluster.protectApis) protectNode(config)
    if (source === '') checkLocalSocket(config, this.directory)
    if (flags['custom-secret'] && source === '') {
      const text = await prompt.ask('Enter cluster secret (32-byte hex string): ')
      config.cluster.secret = await during('parsing user-provided secret', () => decodeSecret(text))
    }
    return config
  }

  #logNotices(config: ServiceConfig, log: ComponentLogger): void {
    for (const notice of environmentNotices(config, this.context.env)) log.forComponent('config').warn(notice)
  }

  /** Prints who can reach the content and the REST API. */
  #describe({ cluster, ipfsNode, api: { restapi } }: ServiceConfig, flags: Flags, requiresCredentials: boolean): void {
    if (ipfsNode?.enabled === true) {
      this.#print(describeProfile(ipfsNode.profile))
      if (ipfsNode.profile === 'online')
        this.#print('to keep content within the cluster, set ipfs_node.profile to "private".')
    } else if (requiresCredentials) this.#print('Kubo publishes the content, unless it has a swarm.key.')
    if (cluster.protectApis) this.#print(this.#describeOwner())
    if (flags['api-address'] === '' || restapi === undefined || restapi.httpListenMultiaddress.every(isLocalAddress))
      return
    if (!requiresCredentials && !cluster.protectApis && restapi.basicAuthCredentials === null)
      this.#print('warning: anyone who can reach the REST API can change the pinset. Run "access init".')
    if (restapi.sslCertFile === '') this.#print('warning: without --tls-cert, the REST API is not encrypted.')
  }

  #describeOwner(): string {
    const { directory, context } = this
    const setting = context.given.has('config') ? ` with IPFS_CLUSTER_PATH=${shellWord(directory.path)}` : ''
    return `this account can run ipfs-cluster-ctl${setting} without a login. All other clients need a token.`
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

  async #identity(exists: boolean): Promise<Identity> {
    const stored = exists
      ? await during('loading identity.json', () => loadIdentity(this.directory.identity))
      : undefined
    const identity = stored ?? (await createIdentity())
    return during('applying environment variables to the identity', () => overrideIdentity(identity, this.context.env))
  }

  async #saveIdentity(identity: Identity, log: ComponentLogger): Promise<void> {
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
  const consensus = readConsensus(flags.consensus)
  const datastore = DATASTORES.find((word) => word === flags.datastore)
  if (datastore === undefined) {
    throw new ExitError(
      "error choosing datastore: flag value must be set to 'leveldb', 'badger', 'badger3' or 'pebble'"
    )
  }
  return { consensus, datastore, ipfsNode: flags['embedded-ipfs'] }
}

function checkCombination(given: ReadonlySet<string>, source: string): void {
  const provided = given.has('join') ? CLUSTER_FLAGS.find((name) => given.has(name)) : undefined
  if (provided !== undefined)
    throw new ExitError(`error : --${provided} cannot be used with --join, which copies the settings of the cluster`)
  // Without this check, service.json would store the token as a URL.
  if (source.startsWith(INVITATION_PREFIX)) throw new ExitError('error : pass the invitation with --join')
  for (const [name, variable] of source === '' ? [] : Object.entries(LOCAL_FLAGS)) {
    const next = variable && `. Set ${variable} when you start the daemon`
    if (given.has(name)) throw new ExitError(`error : --${name} cannot be used with a remote configuration${next}`)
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
