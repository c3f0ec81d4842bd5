/** Kademlia DHT of the public network. */
export const DHT_PROTOCOL = '/ipfs/kad/1.0.0'

/** Bootstrap peers of the public network: `FallbackBootstrapPeers` in boxo's `autoconf` package, as in Kubo 0.43.2. */
export const PUBLIC_BOOTSTRAP = [
  '/dnsaddr/bootstrap.libp2p.io/p2p/QmNnooDu7bfjPFoTZYxMNLWUQJyrVwtbZg5gBMjTezGAJN',
  '/dnsaddr/bootstrap.libp2p.io/p2p/QmQCU2EcMqAqQPR2i9bChDtGNJchTbq5TbXJJ16u19uLTa',
  '/dnsaddr/bootstrap.libp2p.io/p2p/QmbLHAnMoJPWSCR5Zhtx6BHJX9KiKNN6tpvbUcqanj75Nb',
  '/dnsaddr/bootstrap.libp2p.io/p2p/QmcZf59bWwK5XFi76CZX8cbJ4BhTzzA3gU1ZjYZcYW3dwt',
  '/dnsaddr/va1.bootstrap.libp2p.io/p2p/12D3KooWKnDdG3iXw9eTFijk3EWSunZcFi54Zka4wmtqtt6rPxc8',
  '/ip4/104.131.131.82/tcp/4001/p2p/QmaCpDMGvV2BGHeYERUEnRQAwe3N8SzbUtfsmvsqQLuvuJ',
  '/ip4/104.131.131.82/udp/4001/quic-v1/p2p/QmaCpDMGvV2BGHeYERUEnRQAwe3N8SzbUtfsmvsqQLuvuJ'
]

/** Connection limits as in Kubo. libp2p alone would stay at its maximum, and refuse inbound connections there. */
export const WATERMARKS = { highWater: 96, lowWater: 32, gracePeriod: 20_000 } as const
export const MAX_CONNECTIONS = 1024
/**
 * Maximum numbers of inbound connections by rank: from all unknown nodes, all untrusted members, and all trusted
 * members. `MAX_CONNECTIONS_PER_PEER` is the limit for one node.
 */
export const MAX_INBOUND_CONNECTIONS = [256, 512, Infinity] as const
export const MAX_CONNECTIONS_PER_PEER = 8
/** Inbound connections in their handshake. libp2p accepts five per second from one IP address, for ten seconds each. */
export const MAX_HANDSHAKES = 512
/**
 * Bytes that another node can make a stream buffer: one message of Bitswap. Only the streams that this node opens to
 * receive blocks get a larger window.
 */
export const MAX_STREAM_WINDOW = 4 << 20

/** Milliseconds to dial one address, and all addresses of a node. libp2p tries them one after the other. */
export const DIAL_TIMEOUT = { address: 5000, total: 30_000 } as const

/** Milliseconds between two checks of the connections. */
export const CHECK_INTERVAL = 5000

/** Milliseconds for which a node counts as a member after the cluster peer last registered it. */
export const MEMBER_TTL = 30 * 60_000
export const MAX_MEMBERS = 10_000

/** Milliseconds between two rounds of dials to bootstrap peers. */
export const BOOTSTRAP_BACKOFF = { initial: 2000, max: 30_000 } as const
/** Connected DHT servers that make bootstrap peers unnecessary, as in Kubo. */
export const MIN_DHT_SERVERS = 4
/** DHT servers that are stored as further bootstrap peers, and the milliseconds between two updates of that list. */
export const MAX_BACKUP_PEERS = 20
export const BACKUP_INTERVAL = 60 * 60_000

/** Milliseconds without a DHT server until the node counts as isolated. */
export const ISOLATED_AFTER = 15_000
/** Milliseconds on the public network without an inbound connection, after which the node uses a relay. */
export const RELAY_AFTER = 5000
/** Relays that are asked for a slot in one check. Many are full. */
export const RELAYS_PER_CHECK = 3
/**
 * Milliseconds for which an inbound connection proves that the node is public. AutoNAT asks for one every 10 minutes.
 */
export const PUBLIC_TTL = 30 * 60_000
/** Milliseconds on the public network until a node without a working address counts as unreachable. */
export const UNREACHABLE_AFTER = 45_000
/** Hosts at which other nodes have seen this one, and how many of them are offered to AutoNAT. */
export const MAX_OBSERVED_HOSTS = 64
export const MAX_MAPPED_HOSTS = 3

/** Concurrent searches for providers, and the milliseconds for one. */
export const MAX_SEARCHES = 8
export const SEARCH_TIMEOUT = 30_000
/** Providers of one block that are tried. Many provider records are stale. */
export const MAX_PROVIDERS = 20
/** Characters of one response of a delegated router. */
export const MAX_ROUTER_RESPONSE = 2 << 20
/** Milliseconds to get or put an IPNS record. */
export const IPNS_TIMEOUT = { dht: 90_000, router: 30_000 } as const
/** Bytes of the largest valid IPNS record. */
export const MAX_IPNS_RECORD = 10 << 10
/** HTTP gateways that are asked before a search because they sent an earlier block, and concurrent requests to them. */
export const MAX_GATEWAYS = 4
export const MAX_GATEWAY_REQUESTS = 16
/** Concurrent requests to all other gateways, and to one of them. */
export const MAX_UNPROVEN_REQUESTS = 32
export const MAX_REQUESTS_PER_UNPROVEN = 2
/** Milliseconds after which the next gateway is asked, too, or providers are searched. */
export const GATEWAY_HEDGE_DELAY = 500
/** Milliseconds for a gateway to send a block. */
export const GATEWAY_TIMEOUT = 20_000
