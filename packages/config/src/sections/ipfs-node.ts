import { address, addresses, bool, choice, int, path } from '../kinds.ts'
import { option, section } from '../option.ts'
import type { ConfigOf } from '../option.ts'

export type IpfsNodeConfig = ConfigOf<typeof ipfsNodeSection>

export const ipfsNodeSection = section({
  key: 'ipfs_node',
  env: 'CLUSTER_IPFSNODE',
  goStruct: 'jsonConfig',
  doc: 'The embedded IPFS node, which runs as a process of its own. A Go peer ignores this section.',
  options: {
    enabled: option(bool, { default: true, absent: 'zero', doc: 'Start the embedded IPFS node with the peer.' }),
    repo: option(path, {
      default: 'ipfs',
      doc: 'Folder of its blocks and identity, relative to the configuration folder.'
    }),
    api_multiaddress: option(address, {
      default: '/ip4/127.0.0.1/tcp/5001',
      doc: 'Listen address of its RPC API. `ipfs_connector.ipfshttp.node_multiaddress` must be the same.'
    }),
    gateway_multiaddress: option(address, {
      default: '/ip4/127.0.0.1/tcp/8080',
      doc: 'Listen address of its read-only gateway.'
    }),
    swarm_multiaddress: option(addresses, {
      default: ['/ip4/0.0.0.0/tcp/4001'],
      doc: 'Listen addresses for other IPFS nodes.'
    }),
    profile: option(choice(['online', 'loopback', 'offline'], 'ipfs_node.profile is invalid'), {
      default: 'online',
      failure: (reason) => reason,
      doc: '`online`: joins the public IPFS network. `loopback`: connects only to nodes on this machine. `offline`: no connections.'
    }),
    gc_watermark: option(int, {
      default: 90,
      written: 'changed',
      check: (value) => (value < 1 || value > 100 ? 'ipfs_node.gc_watermark is invalid' : undefined),
      range: '1 to 100',
      doc: 'Percentage of its capacity above which it removes blocks that are not pinned. Blocks written in the last hour are kept.'
    })
  }
})
