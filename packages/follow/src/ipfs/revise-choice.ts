/** Handles a Kubo that has appeared since the follower chose its embedded node, for example because it started later. */
import { loadFacts } from '@ipfs-cluster/config'
import type { Environment, IpfsNodeConfig, ServiceConfig } from '@ipfs-cluster/config'
import { ipfsHttp } from '@ipfs-cluster/core/ipfs'
import type { IpfsHttpInit } from '@ipfs-cluster/core/ipfs'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { FollowerDirectory } from '../directory.ts'
import { readReplacement } from '../former/replacement.ts'
import { readSettings, writeSettings } from '../settings.ts'
import { readNodeOrigin } from './node-origin.ts'
import { isPrivate, kuboAddress, PROBE_TIMEOUT } from './node.ts'
import { formatRates } from './rates.ts'
import { probeNode } from './wait.ts'

export interface RunningNode extends AbortOptions {
  directory: FollowerDirectory
  env: Environment
  log: Logger
  template: ServiceConfig
  node: IpfsNodeConfig
  /** Connects to the embedded node. */
  connector: IpfsHttpInit
}

/**
 * Disables the embedded node in favor of a Kubo that responds, if that loses and exposes nothing. Warns otherwise.
 *
 * @returns true if the follower must start again, with Kubo
 */
export async function changesToKubo(running: RunningNode): Promise<boolean> {
  const { directory, env, log, node, signal } = running
  const origin = await readNodeOrigin(directory)
  const address = kuboAddress(env)
  if (origin === 'requested' || (await probeNode(address, PROBE_TIMEOUT, { signal })) !== 'kubo') return false
  const obstacle = await findObstacle(running)
  if (obstacle === undefined && origin === 'automatic') {
    const { ipfsNode = node } = await readSettings(directory)
    await writeSettings(directory, { ipfsNode: { ...ipfsNode, enabled: false } })
    log.info(`Kubo responds at ${address}, and the embedded IPFS node has no pins: using Kubo from now on`)
    return true
  }
  log.warn(
    `Kubo responds at ${address}, but this follower keeps its embedded IPFS node${obstacle ? `, because ${obstacle}` : ''}. ` +
      `To switch to Kubo, stop the follower and set ipfs_node.enabled to false in ${directory.service}. ` +
      'Kubo then downloads the content again. To keep the embedded node without this warning, pass --embedded-ipfs once'
  )
  return false
}

async function findObstacle({
  directory,
  template,
  node,
  connector,
  signal
}: RunningNode): Promise<string | undefined> {
  const hasPrivateContent =
    isPrivate(template) ||
    node.profile === 'private' ||
    (await loadFacts(directory.facts)).isPrivate ||
    (await readReplacement(directory))?.wasPrivate === true
  if (hasPrivateContent) return 'the content is private, and Kubo would publish it unless it has a swarm key'
  if (formatRates(node) !== undefined) return 'Kubo cannot limit its bandwidth'
  const ipfs = ipfsHttp(connector)({})
  try {
    for await (const pins of ipfs.pins(['recursive', 'direct'], { signal }))
      if (pins.length > 0) return 'that node has pins'
    return undefined
  } catch {
    signal?.throwIfAborted()
    return 'that node may have pins'
  } finally {
    await ipfs.stop?.()
  }
}
