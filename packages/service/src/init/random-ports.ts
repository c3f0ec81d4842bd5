import type { ServiceConfig } from '@ipfs-cluster/config'
import { FreePorts } from '@ipfs-cluster/runtime/free-ports'

/** Replaces the ports of all listen addresses with free ones. */
export async function randomizePorts(config: ServiceConfig): Promise<void> {
  await using ports = new FreePorts()
  const { cluster, api, ipfsNode, ipfsConnector } = config
  cluster.listenMultiaddress = await ports.replaceAll(cluster.listenMultiaddress)
  for (const surface of [api.restapi, api.pinsvcapi]) {
    if (surface !== undefined) surface.httpListenMultiaddress = await ports.replaceAll(surface.httpListenMultiaddress)
  }
  if (api.ipfsproxy !== undefined)
    api.ipfsproxy.listenMultiaddress = await ports.replaceAll(api.ipfsproxy.listenMultiaddress)
  if (ipfsNode === undefined) return
  ipfsNode.apiMultiaddress = await ports.replace(ipfsNode.apiMultiaddress)
  ipfsNode.gatewayMultiaddress = await ports.replace(ipfsNode.gatewayMultiaddress)
  ipfsNode.swarmMultiaddress = await ports.replaceAll(ipfsNode.swarmMultiaddress)
  ipfsConnector.ipfshttp.nodeMultiaddress = ipfsNode.apiMultiaddress
  if (api.ipfsproxy !== undefined) api.ipfsproxy.nodeMultiaddress = ipfsNode.apiMultiaddress
}
