import { address, addresses, addressList, bool, choice, int, list, path } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import type { ConfigOf } from '../schema/option.ts'

export type IpfsNodeConfig = ConfigOf<typeof ipfsNodeSection>

/** Values of `ipfs_node.profile`. */
export const IPFS_NODE_PROFILES = ['online', 'private', 'loopback', 'offline'] as const

export const ipfsNodeSection = section({
  key: 'ipfs_node',
  env: 'CLUSTER_IPFSNODE',
  goStruct: 'jsonConfig',
  doc: 'The embedded IPFS node, which runs as a process of its own. A Go peer ignores this section.',
  options: {
    enabled: option(bool, { default: true, absent: 'zero', doc: 'Start the embedded IPFS node with the peer.' }),
    repo: option(path, {
      default: 'ipfs',
      doc: 'Directory of its blocks and identity, relative to the configuration directory.'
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
      default: ['/ip4/0.0.0.0/tcp/4001', '/ip6/::/tcp/4001'],
      doc: 'Listen addresses for other IPFS nodes. The profile `online` also accepts QUIC (`/udp/4001/quic-v1`) and WebSocket (`/tcp/4002/ws`) addresses.'
    }),
    announce_multiaddress: option(addressList, {
      default: [],
      doc: 'Addresses at which other IPFS nodes reach it, in place of the listen addresses. Needed only if a router forwards a different port, or for a DNS name.'
    }),
    bootstrap: option(addressList, {
      default: [],
      check: (value) =>
        value.every((each) => /\/p2p\/[^/]+$/.test(each))
          ? undefined
          : 'each of ipfs_node.bootstrap must end in /p2p/PEER_ID',
      doc: 'Nodes to connect to first, each with its `/p2p/` part. If empty, `Bootstrap` in the file `config` of its repository applies; with the profile `online`, that defaults to the public bootstrap peers.'
    }),
    routers: option(list, {
      default: ['https://delegated-ipfs.dev', 'https://cid.contact'],
      absent: 'zero',
      check: (value) =>
        value.every((each) => /^https?:\/\/(?![^/]*@)[^,]+$/.test(each) && URL.canParse(each))
          ? undefined
          : 'each of ipfs_node.routers must be an HTTP URL without a password',
      doc: 'Delegated routers that the profile `online` asks for providers, besides the DHT. They learn the CIDs that it fetches; `[]` disables them.'
    }),
    announce_strategy: option(choice(['pinned', 'roots', 'none'], 'ipfs_node.announce_strategy is invalid'), {
      default: 'pinned',
      failure: (reason) => reason,
      doc: 'Content that the profile `online` announces to the DHT. `pinned`: every block of its pins. `roots`: only their roots. `none`: nothing.'
    }),
    profile: option<(typeof IPFS_NODE_PROFILES)[number]>(choice(IPFS_NODE_PROFILES, 'ipfs_node.profile is invalid'), {
      default: 'online',
      failure: (reason) => reason,
      doc: '`online`: joins the public IPFS network, where anyone can fetch its content. `private`: connects only to the nodes of the cluster, or to those with its `swarm.key`. `loopback`: connects only to nodes on this machine. `offline`: no connections.'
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
