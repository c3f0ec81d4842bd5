import { ClusterError, parsePeerId } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { IpfsPeering } from '../interface.ts'
import type { KuboRpc } from './kubo-rpc.ts'

/** The response of `swarm/peering/ls`, and the section `Peering` of Kubo's configuration. */
interface PeeringList {
  Peers?: { ID: string; Addrs?: string[] | null }[] | null
}

/** @param isKubo - false for the embedded node and other programs, which have no such list */
export function kuboPeering(rpc: KuboRpc, isKubo: (options: AbortOptions) => Promise<boolean>): IpfsPeering {
  return {
    async list(options) {
      if (!(await isKubo(options))) return undefined
      const { Peers } = await rpc.json<PeeringList>('swarm/peering/ls', options)
      return new Map((Peers ?? []).map(({ ID, Addrs }) => [ID, Addrs ?? []]))
    },
    async add(nodes, options) {
      const args = nodes.map((node) => `arg=/p2p/${node}`).join('&')
      await rpc.bytes(`swarm/peering/add?${args}`, options)
      // Kubo sends its pending wants only over a new connection, so a running pin would stall until its timeout.
      const { Wantlist } = await rpc.json<{ Wantlist?: unknown[] | null }>('bitswap/stat', options)
      if ((Wantlist ?? []).length > 0) await rpc.bytes(`swarm/disconnect?${args}`, options)
    },
    async remove(nodes, options) {
      const configured = await configuredNodes(rpc, options)
      const args = nodes.filter((node) => !configured.includes(node)).map((node) => `arg=${node}`)
      if (args.length > 0) await rpc.bytes(`swarm/peering/rm?${args.join('&')}`, options)
    }
  }
}

async function configuredNodes(rpc: KuboRpc, options: AbortOptions): Promise<PeerId[]> {
  try {
    const { Value } = await rpc.json<{ Value?: PeeringList | null }>('config?arg=Peering', options)
    return (Value?.Peers ?? []).map(({ ID }) => parsePeerId(ID))
  } catch (err) {
    // Credentials can exclude the configuration, and the file can lack the section.
    if (err instanceof ClusterError && (err.code === 'ERR_IPFS_AUTH' || err.message.includes('not found'))) return []
    throw err
  }
}
