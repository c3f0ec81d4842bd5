import type { Multiaddr } from '@ipfs-cluster/api'
import { VERSION } from '@ipfs-cluster/api'
import type { Watermarks } from '@ipfs-cluster/p2p/libp2p'

/** Defaults of the Go release v1.1.6, in milliseconds. */
export const DEFAULT_LISTEN: readonly Multiaddr[] = ['/ip4/0.0.0.0/tcp/9096']
export const DEFAULT_WATERMARKS: Watermarks = { highWater: 400, lowWater: 100, gracePeriod: 120_000 }
export const DEFAULT_DIAL_TIMEOUT = 3000
export const DEFAULT_PUBSUB = {
  heartbeatInterval: 10_000,
  dFactor: 4,
  historyGossip: 2,
  historyLength: 6,
  floodPublish: false
}

/** The connections of a follower to untrusted peers. With its IPFS link, each costs 110 bytes per idle second. */
export const FOLLOWER_NEIGHBORS: Watermarks = { highWater: 4, lowWater: 4, gracePeriod: 120_000 }

/** Agent version that other peers and their operators see. */
export const DEFAULT_AGENT_VERSION = `github.com/ipfs-cluster/ipfs-cluster@${VERSION}`

/** The timeout in milliseconds for a DHT lookup of a peer's addresses. */
export const LOOKUP_TIMEOUT = 10_000

/**
 * Milliseconds to wait for a direct connection before the configured relay is used. Most calls to a peer end after 15
 * seconds.
 */
export const RELAY_FALLBACK_DELAY = 5000

/** Milliseconds between two checks of the reservation on the configured relay. */
export const RESERVATION_INTERVAL = 2000

/**
 * The maximum number of streams per peer in each direction. Go peers accept at least 256. Thousands opened at once by a
 * hostile peer would block the event loop for a second.
 */
export const MAX_STREAMS = 1024

/** The maximum number of streams per client of a separate host. Each stream carries one request. */
export const MAX_CLIENT_STREAMS = 512

/** Limits for inbound connections. All peers behind one address must be able to reconnect at once after an outage. */
export const INBOUND_PER_SECOND_AND_HOST = 500
export const MAX_PENDING_INBOUND = 500

/** The timeout in milliseconds for dialling a known peer. */
export const BOOTSTRAP_TIMEOUT = 5000

/** The maximum number of concurrent dials to known peers. */
export const PARALLEL_DIALS = 16

/**
 * Milliseconds between attempts to reach enough connections. The delay is short at first, because after a common power
 * failure, peers return within seconds of one another, in any order.
 */
export const REBOOTSTRAP_BACKOFF = { initial: 1000, max: 30_000 }

/** Milliseconds between dials to a configured peer. */
export const PRIORITY_INTERVAL = 300_000

/**
 * Milliseconds for which the address of a disconnected peer is kept. Without mDNS, peers find one another by these
 * addresses alone, so they have to outlast any network outage.
 */
export const ADDRESS_TTL = 7 * 24 * 3_600_000

/**
 * Milliseconds between checks whether the peerstore file is outdated: initially, and after {@link INITIAL_SAVES}
 * checks.
 */
export const INITIAL_SAVE_INTERVAL = 2000
export const SAVE_INTERVAL = 60_000
export const INITIAL_SAVES = 30

/** Milliseconds between checks of the number of connections, besides the one at each new connection. */
export const TRIM_INTERVAL = 10_000

/** Milliseconds for an inbound connection to prove with its first message that it uses the secret. */
export const HANDSHAKE_TIMEOUT = 5000

/**
 * The maximum number of inbound connections per host that have not yet proved that they use the secret. Peers prove it
 * within a round trip, and a host without the secret can occupy no more connections than this.
 */
export const MAX_HALF_OPEN_PER_HOST = 64

/** Milliseconds from the identification of a peer to the check of its version. */
export const VERSION_CHECK_DELAY = 5000

/** The maximum number of log lines per minute about peers that should not be in the network. */
export const MAX_WARNINGS_PER_MINUTE = 20

/** Milliseconds between checks for duplicate identities, and for their processes to respond. */
export const DUPLICATE_CHECK_INTERVAL = 10_000
export const DUPLICATE_TIMEOUT = 5000

/** Rate of reports about one duplicate identity. */
export const DUPLICATE_REPORTS = { perSecond: 1 / 600, burst: 1 }

/**
 * The maximum number of inbound connections of one untrusted peer. Their total across peers is limited to 1.5 times
 * `high_water`.
 */
export const UNTRUSTED_CONNECTIONS_PER_PEER = 8

/**
 * Limits for the inbound streams of untrusted peers. `total` is at least 3 times `high_water`, since an idle follower
 * keeps up to three streams open.
 */
export const UNTRUSTED_STREAMS = { perPeer: 160, total: 1200 }

/** Limits for the unread and unsent bytes in the streams of untrusted peers. */
export const UNTRUSTED_BUFFERS = { perPeer: 16 * 1024 * 1024, total: 24 * 1024 * 1024 }

/**
 * An untrusted peer is banned for `time` milliseconds if this peer resets its streams too often. Only streams that have
 * received more than `wastedBytes` count.
 */
export const BAN = { wastedBytes: 16 * 1024, resets: { perSecond: 1 / 30, burst: 2 }, time: 2 * 60_000 } as const

/** The maximum number of inbound DHT streams per peer. */
export const MAX_DHT_STREAMS = 8

/** Milliseconds that the input of all untrusted peers may take in one turn of the event loop. */
export const UNTRUSTED_TIME_SLICE = 5

/** Milliseconds in which the peers of a local network respond to an mDNS query. RFC 6762 lets them wait for 120. */
export const MDNS_RESPONSE_TIME = 150
