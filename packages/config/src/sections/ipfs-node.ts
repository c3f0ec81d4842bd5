import { address, addresses, addressList, bool, byteSize, choice, int, path } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import type { ConfigOf } from '../schema/option.ts'
import { baseUrls } from '../schema/urls.ts'
import { gatewayGroup } from './gateway.ts'
import { s3Group } from './s3.ts'

export type IpfsNodeConfig = ConfigOf<typeof ipfsNodeSection>

/** Values of `ipfs_node.profile`. */
export const IPFS_NODE_PROFILES = ['online', 'private', 'loopback', 'offline'] as const

/**
 * Bytes per second. At a lower rate, ten concurrent pins with blocks of 1 MiB would approach the default `pin_timeout`.
 */
export const MIN_NODE_RATE = 100_000

function checkRate(name: string): (value: number) => string | undefined {
  return (value) => (value > 0 && value < MIN_NODE_RATE ? `ipfs_node.${name} is too low` : undefined)
}

export const ipfsNodeSection = section({
  key: 'ipfs_node',
  env: 'CLUSTER_IPFSNODE',
  goStruct: 'jsonConfig',
  doc:
    'Configures the embedded IPFS node, which the peer runs as a child process. The Go release ignores this ' +
    'section.',
  options: {
    enabled: option(bool, { default: true, absent: 'zero', doc: 'If true, the peer starts the embedded IPFS node.' }),
    repo: option(path, {
      default: 'ipfs',
      doc: 'Directory in which the node stores its blocks and identity.'
    }),
    api_multiaddress: option(address, {
      default: '/ip4/127.0.0.1/tcp/5001',
      doc:
        'Address on which the node serves its RPC API. Set `ipfs_connector.ipfshttp.node_multiaddress` to the same ' +
        'address.'
    }),
    gateway_multiaddress: option(address, {
      default: '/ip4/127.0.0.1/tcp/8080',
      doc: 'Address on which the node serves its read-only HTTP gateway.'
    }),
    gateway: gatewayGroup,
    swarm_multiaddress: option(addresses, {
      default: ['/ip4/0.0.0.0/tcp/4001', '/ip6/::/tcp/4001'],
      doc:
        'Addresses on which the node accepts connections from other IPFS nodes. The `online` profile also supports ' +
        'QUIC (`/udp/4001/quic-v1`) and WebSocket (`/tcp/4002/ws`) addresses.'
    }),
    announce_multiaddress: option(addressList, {
      default: [],
      doc:
        'Addresses to announce to other IPFS nodes instead of the listen addresses. Set this option if the node ' +
        'has a DNS name, or if its public port differs from its listen port.'
    }),
    bootstrap: option(addressList, {
      default: [],
      check: (value) =>
        value.every((each) => /\/p2p\/[^/]+$/.test(each))
          ? undefined
          : 'each address in ipfs_node.bootstrap must end in /p2p/PEER_ID',
      doc:
        'IPFS nodes to connect to at startup. Each address must end in `/p2p/PEER_ID`. If the list is empty, the ' +
        'node uses `Bootstrap` from the `config` file in its repository. With the `online` profile, `Bootstrap` ' +
        'defaults to the public bootstrap peers.'
    }),
    routers: option(baseUrls(/\/routing\/v1(\/(providers|peers|ipns))?$/), {
      default: ['https://delegated-ipfs.dev', 'https://cid.contact'],
      absent: 'zero',
      doc:
        'URLs of lookup services (delegated routers) that tell the node where to find content. The node uses them ' +
        'in addition to the IPFS distributed hash table (DHT). Applies only to the `online` profile. The routers ' +
        'can see which CIDs the node fetches, and receive the IPNS records of published aliases. A URL can end in `/routing/v1`. Use `[]` to disable them.'
    }),
    announce_strategy: option(choice(['auto', 'pinned', 'roots', 'none'], 'ipfs_node.announce_strategy is invalid'), {
      default: 'auto',
      failure: (reason) => reason,
      doc:
        'Selects the CIDs that the node announces to the DHT. Applies only to the `online` profile. Use `pinned` ' +
        'for every pinned block, `roots` for root CIDs only, or `none` to disable announcements. `auto` is ' +
        '`pinned` while the node has at most a million blocks, and `roots` beyond.'
    }),
    profile: option<(typeof IPFS_NODE_PROFILES)[number]>(choice(IPFS_NODE_PROFILES, 'ipfs_node.profile is invalid'), {
      default: 'online',
      failure: (reason) => reason,
      doc:
        'Selects the network that the node joins. With `online`, it joins the public IPFS network, where anyone ' +
        'can fetch its content. With `private`, it connects only to nodes that belong to the cluster or share its ' +
        '`swarm.key`. With `loopback`, it connects only to nodes on this machine. With `offline`, it makes no ' +
        'connections.'
    }),
    refuse_public_nodes: option(bool, {
      default: true,
      absent: 'zero',
      doc:
        'If true, a peer whose node is not on the public network sends no content to members whose embedded node ' +
        'is. With the `private` profile or a `swarm.key`, that includes members with Kubo, unless it has the same ' +
        'key. The setting binds only this peer. Set it to false to let public members store and publish its content. ' +
        'An absent key counts as false.'
    }),
    s3: s3Group,
    gc_watermark: option(int, {
      default: 90,
      written: 'changed',
      check: (value) => (value < 1 || value > 100 ? 'ipfs_node.gc_watermark is invalid' : undefined),
      range: 'from 1 to 100',
      doc:
        'Storage usage, as a percentage of capacity, above which the node garbage-collects unpinned blocks. Blocks ' +
        'that uploads and pins wrote in the last hour are kept.'
    }),
    upload_rate: option(byteSize, {
      default: 0,
      written: 'changed',
      check: checkRate('upload_rate'),
      range: '0, or at least 100kB',
      doc:
        'Maximum amount of content per second that the node sends to other IPFS nodes, such as `5MB`. If the ' +
        'value is 0, there is no limit. Traffic between cluster peers and HTTP traffic of clients do not count.'
    }),
    download_rate: option(byteSize, {
      default: 0,
      written: 'changed',
      check: checkRate('download_rate'),
      range: '0, or at least 100kB',
      doc:
        'Maximum amount of content per second that the node fetches from other IPFS nodes, such as `5MB`. If the ' +
        'value is 0, there is no limit. Traffic between cluster peers and HTTP traffic of clients do not count.'
    })
  },
  checks: [
    {
      key: 's3.prefix',
      failure: ({ s3 }) =>
        (s3.bucket === '') === (s3.prefix === '')
          ? undefined
          : 'set both ipfs_node.s3.bucket and ipfs_node.s3.prefix, or neither'
    },
    {
      key: 'gateway.subdomain_hosts',
      failure({ gateway: { hosts, subdomainHosts } }) {
        const both = subdomainHosts.find((host) => Object.hasOwn(hosts, host))
        return both && `${both} is in both ipfs_node.gateway.hosts and subdomain_hosts. Remove it from one of them`
      }
    }
  ]
})
