import { isDeepStrictEqual } from 'node:util'
import { isLocalAddress } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { applyEnvironment, createAuthSecret } from '@ipfs-cluster/config'
import type { Environment, IpfsNodeConfig, ServiceConfig } from '@ipfs-cluster/config'
import { describeProfile, during, ipfsNodeProcess, loadPeer } from '@ipfs-cluster/daemon'
import { FreePorts } from '@ipfs-cluster/runtime/free-ports'
import type { IpfsNodeProcess } from '@ipfs-cluster/daemon'
import type { AbortOptions, ComponentLogger } from '@ipfs-cluster/runtime'
import type { FollowerDirectory } from '../directory.ts'
import { readReplacement } from '../former/replacement.ts'
import { baseConfig, readSettings, writeSettings } from '../settings.ts'
import { readCopy } from '../template/load.ts'
import { isOnDefaultGateway, throughGateway } from '../template/source.ts'
import { gatewayOf, isPrivate, withPrivacy } from './node.ts'
import type { NodeChoice } from './node.ts'

interface EmbeddedNodeComponents extends AbortOptions {
  directory: FollowerDirectory
  /** ID of the follower. */
  owner: PeerId
  env: Environment
  logger: ComponentLogger
}

type EmbeddedChoice = Extract<NodeChoice, { kind: 'embedded' }>

/** The embedded node of a follower. Its profile depends on the template, which the node itself may have to fetch. */
export class EmbeddedNode implements AsyncDisposable {
  readonly #components: EmbeddedNodeComponents
  readonly #choice: EmbeddedChoice
  #running: { config: IpfsNodeConfig; child: IpfsNodeProcess } | undefined

  constructor(components: EmbeddedNodeComponents, choice: EmbeddedChoice) {
    this.#components = components
    this.#choice = choice
  }

  /**
   * Returns the password of the RPC API. It comes from the environment, or else is generated once and saved in the
   * settings. It never comes from the template, which all followers can read.
   */
  async authSecret(): Promise<string> {
    const { directory, env } = this.#components
    const known =
      applyEnvironment(baseConfig(), env).ipfsConnector.ipfshttp.authSecret ||
      (await readSettings(directory)).authSecret
    if (known !== undefined && known !== '') return known
    const authSecret = createAuthSecret()
    await writeSettings(directory, { authSecret })
    return authSecret
  }

  /** Starts the node if the template is on IPFS. @returns the URL to fetch the template from */
  async prepareSource(url: string): Promise<string> {
    if (!isOnDefaultGateway(url)) return url
    const previous = await readCopy(this.#components.directory, undefined)
    const config = await withLocalGateway(await this.#configFor(previous?.config))
    await this.#run(config)
    return throughGateway(url, gatewayOf(config))
  }

  /** Starts the node, or restarts it if it fetched the template with other settings. */
  async start(template: ServiceConfig | undefined): Promise<IpfsNodeProcess> {
    return this.#run(await this.#configFor(template))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#running?.child.stop()
  }

  async #configFor(template: ServiceConfig | undefined): Promise<IpfsNodeConfig> {
    const { directory, env } = this.#components
    const hasPrivateContent = isPrivate(template) || (await readReplacement(directory))?.wasPrivate === true
    return withPrivacy(this.#choice.node, hasPrivateContent, env)
  }

  async #run(config: IpfsNodeConfig): Promise<IpfsNodeProcess> {
    if (this.#running !== undefined && isDeepStrictEqual(this.#running.config, config)) return this.#running.child
    await this.#running?.child.stop()
    const { directory, owner, env, logger, signal } = this.#components
    const { limits } = await during('applying environment variables', () => applyEnvironment(baseConfig(), env))
    const authSecret = await during('saving the password of the embedded IPFS node', () => this.authSecret())
    const child = ipfsNodeProcess(config, { directory, owner, env, limits, authSecret }, { logger })
    this.#running = { config, child }
    await Promise.all([during('starting the embedded IPFS node', () => child.start({ signal })), loadPeer()])
    // Content will be pinned on this node, so later runs must use it too.
    if (this.#choice.isNew) await writeSettings(directory, { ipfsNode: this.#choice.node })
    const log = logger.forComponent('ipfs-node')
    log.info(describeProfile(config.profile))
    log.info(`gateway: ${gatewayOf(config)}, swarm: ${config.swarmMultiaddress.join(', ')}`)
    return child
  }
}

/**
 * Replaces a public gateway, which would refuse to fetch the template, with a local one. The replacement uses another
 * port, to which no reverse proxy forwards.
 */
async function withLocalGateway(config: IpfsNodeConfig): Promise<IpfsNodeConfig> {
  const { serve, hosts, trustlessOnly } = config.gateway
  const isRestricted = serve === 'pinned' || trustlessOnly || Object.keys(hosts).length > 0
  if (!isRestricted && isLocalAddress(config.gatewayMultiaddress)) return config
  await using ports = new FreePorts()
  return {
    ...config,
    gatewayMultiaddress: await ports.replace('/ip4/127.0.0.1/tcp/8080'),
    gateway: { ...config.gateway, serve: 'auto', hosts: {}, subdomainHosts: [], trustlessOnly: false }
  }
}
