import { hostname } from 'node:os'
import {
  addresses,
  addressList,
  bool,
  duration,
  int,
  optionalDuration,
  path,
  secret,
  text,
  uint
} from '../schema/kinds.ts'
import { group, option, section } from '../schema/option.ts'
import type { ConfigOf } from '../schema/option.ts'
import { randomSecret } from '../secret.ts'
import { above0, notBelow0, unsetOrNotBelow0 } from './checks.ts'
import { replicationFailure } from './replication.ts'

/** The `cluster` section, which is required. */
export type ClusterConfig = ConfigOf<typeof clusterSection>

export const clusterSection = section({
  key: 'cluster',
  env: 'CLUSTER',
  goStruct: 'configJSON',
  doc: 'The peer itself: name, private network, listen addresses, and the intervals of its periodic tasks.',
  options: {
    id: option(text, {
      default: '',
      written: 'never',
      doc: 'Peer ID, in configurations older than identity.json. Moved to that file.'
    }),
    peername: option(text, { default: hostname, doc: 'Human-readable name of this peer. Need not be unique.' }),
    private_key: option(text, {
      default: '',
      written: 'never',
      hidden: true,
      doc: 'Private key, in configurations older than identity.json. Moved to that file.'
    }),
    secret: option(secret, {
      default: randomSecret,
      absent: 'zero',
      hidden: true,
      failure: (reason) => `error loading cluster secret from config: ${reason}`,
      doc: 'Pre-shared key of the private network, the same on all peers. Empty: no private network, so any peer can connect.'
    }),
    leave_on_shutdown: option(bool, {
      default: false,
      doc: 'Leave the cluster and delete the local pinset when the peer stops. Only for peers that never come back.'
    }),
    listen_multiaddress: option(addresses, {
      default: ['/ip4/0.0.0.0/tcp/9096', '/ip4/0.0.0.0/udp/9096/quic'],
      absent: 'zero',
      failure: (reason) => `error parsing listen_multiaddress: ${reason}`,
      check: (value) => (value.length === 0 ? 'cluster.listen_multiaddress is undefined' : undefined),
      range: 'at least one',
      doc: 'Listen addresses for other peers. Only TCP and WebSocket are supported.'
    }),
    announce_multiaddress: option(addresses, {
      default: [],
      absent: 'zero',
      failure: (reason) => `error parsing announce: ${reason}`,
      doc: 'Addresses announced to other peers instead of the detected ones. Set it behind a NAT.'
    }),
    no_announce_multiaddress: option(addresses, {
      default: [],
      absent: 'zero',
      failure: (reason) => `error parsing no_announce: ${reason}`,
      doc: 'Addresses that are never announced.'
    }),
    enable_relay_hop: option(bool, {
      default: true,
      absent: 'zero',
      doc: 'Relay connections between peers that cannot reach each other directly.'
    }),
    connection_manager: group({
      high_water: option(int, {
        default: 400,
        absent: 'zero',
        ...above0('cluster.connection_manager.high_water is invalid'),
        doc: 'Number of connections above which idle ones are closed.'
      }),
      low_water: option(int, {
        default: 100,
        absent: 'zero',
        ...above0('cluster.connection_manager.low_water is invalid'),
        doc: 'Number of connections left after closing idle ones.'
      }),
      grace_period: option(duration, {
        default: 120_000,
        check: (value) => (value === 0 ? 'cluster.connection_manager.grace_period is invalid' : undefined),
        range: 'not 0',
        doc: 'Minimum age of a connection that may be closed.'
      })
    }),
    resource_manager: group({
      enabled: option(bool, {
        default: true,
        absent: 'zero',
        doc: 'Limit the memory and file descriptors of connections.'
      }),
      memory_limit_bytes: option(uint, {
        default: 0,
        absent: 'zero',
        doc: 'Memory limit in bytes. 0: a quarter of the memory of the machine.'
      }),
      file_descriptors_limit: option(uint, {
        default: 0,
        absent: 'zero',
        doc: 'Limit of file descriptors. 0: half of the limit of the process.'
      })
    }),
    pubsub: group({
      seen_messages_ttl: option(duration, {
        default: 1_800_000,
        ...above0('cluster.pubsub.seen_message_ttl is invalid'),
        doc: 'How long message IDs are kept to detect duplicates.'
      }),
      heartbeat_interval: option(duration, {
        default: 10_000,
        ...above0('cluster.pubsub.heartbeat_interval is invalid'),
        doc: 'Interval of the Gossipsub heartbeat, which maintains the mesh.'
      }),
      d_factor: option(int, {
        default: 4,
        absent: 'zero',
        ...above0('cluster.pubsub.d_factor is invalid'),
        doc: 'Multiplier of the Gossipsub mesh degree. Higher: messages spread faster and cause more traffic.'
      }),
      history_gossip: option(int, {
        default: 2,
        absent: 'zero',
        ...above0('cluster.pubsub.history_gossip is invalid'),
        doc: 'Number of heartbeats for which a message is announced to peers outside the mesh.'
      }),
      history_length: option(int, {
        default: 6,
        absent: 'zero',
        ...above0('cluster.pubsub.history_length is invalid'),
        doc: 'Number of heartbeats for which a message can be requested.'
      }),
      flood_publish: option(bool, {
        default: false,
        absent: 'zero',
        doc: 'Send own messages to all connected subscribers, not only to the mesh.'
      })
    }),
    dial_peer_timeout: option(duration, {
      default: 3000,
      ...above0('cluster.dial_peer_timeout is invalid'),
      doc: 'Timeout for connecting to a peer.'
    }),
    state_sync_interval: option(duration, {
      default: 300_000,
      ...above0('cluster.state_sync_interval is invalid'),
      doc: 'Interval at which the pinset is compared with the pin tracker and expired pins are removed.'
    }),
    pin_recover_interval: option(duration, {
      default: 720_000,
      ...above0('cluster.pin_recover_interval is invalid'),
      doc: 'Interval at which failed pins are retried.'
    }),
    replication_factor_min: option(int, {
      default: -1,
      doc: 'Default minimum number of replicas of a pin. -1: one on every peer.'
    }),
    replication_factor_max: option(int, {
      default: -1,
      doc: 'Default maximum number of replicas of a pin. -1: one on every peer.'
    }),
    monitor_ping_interval: option(duration, {
      default: 15_000,
      ...above0('cluster.monitoring_interval is invalid'),
      doc: 'Interval of the ping metric. Other peers consider this one down after twice that time without a ping.'
    }),
    peer_watch_interval: option(duration, {
      default: 5000,
      ...above0('cluster.peer_watch_interval is invalid'),
      doc: 'Interval at which the list of cluster members is refreshed.'
    }),
    mdns_interval: option(duration, {
      default: 10_000,
      doc: 'Interval of mDNS discovery in the local network. 0: disabled.'
    }),
    pin_only_on_trusted_peers: option(bool, {
      default: false,
      absent: 'zero',
      doc: 'Allocate pins only to trusted peers.'
    }),
    pin_only_on_untrusted_peers: option(bool, {
      default: false,
      absent: 'zero',
      doc: 'Allocate pins only to peers that are not trusted, and count their claims as replicas.'
    }),
    disable_repinning: option(bool, {
      default: true,
      absent: 'zero',
      doc: 'Keep the allocations of a peer that is down. False: its pins are allocated to other peers. `init --embedded-ipfs` sets false.'
    }),
    repair: group({
      after: option(optionalDuration, {
        default: undefined,
        written: 'changed',
        ...unsetOrNotBelow0('cluster.repair.after is invalid'),
        doc: 'How long a peer or its IPFS node must be down before its pins are allocated to other peers, if `disable_repinning` is false. Unset: no delay. `init --embedded-ipfs` sets 10 minutes.'
      }),
      rebuild_shards: option(bool, {
        default: true,
        written: 'changed',
        doc: 'Rebuild lost shards of erasure-coded items on other peers, whatever `disable_repinning` is.'
      }),
      rebuild_shards_after: option(optionalDuration, {
        default: undefined,
        written: 'changed',
        ...unsetOrNotBelow0('cluster.repair.rebuild_shards_after is invalid'),
        doc: 'How long a peer or its IPFS node must be down before its shards are rebuilt. Unset: `after` if that is set, otherwise 10 minutes.'
      }),
      release_after: option(duration, {
        default: 600_000,
        written: 'changed',
        ...notBelow0('cluster.repair.release_after is invalid'),
        doc: 'Grace period before the former shards of a converted item are removed, and before a follower unpins content that has moved to peers that it may not ask.'
      }),
      concurrency: option(int, {
        default: 1000,
        written: 'changed',
        ...above0('cluster.repair.concurrency is invalid'),
        doc: 'Number of pins that this peer reallocates at the same time. Further pins follow once the content of these is pinned.'
      }),
      scrub_interval: option(duration, {
        default: 30 * 24 * 60 * 60_000,
        written: 'changed',
        ...notBelow0('cluster.repair.scrub_interval is invalid'),
        doc: 'Interval at which the peer verifies its shards of erasure-coded items and rebuilds damaged blocks. 0: never. Not needed with the embedded IPFS node, which does so itself.'
      })
    }),
    follower_mode: option(bool, {
      default: false,
      absent: 'zero',
      written: 'filled',
      doc: 'Read-only peer: follows the pinset and cannot change it.'
    }),
    peerstore_file: option(path, {
      default: '',
      written: 'filled',
      doc: 'File with the addresses of known peers. Empty: `peerstore`.'
    }),
    peer_addresses: option(addressList, {
      default: [],
      absent: 'zero',
      failure: (reason) => `error parsing peer_addresses: ${reason}`,
      doc: 'Bootstrap addresses. Without a trailing `/p2p/…`, any peer at that address is accepted, and all addresses behind a DNS name are dialled.'
    })
  },
  checks: [
    {
      key: 'connection_manager.low_water',
      failure: ({ connectionManager: { lowWater, highWater } }) =>
        lowWater > highWater ? 'cluster.connection_manager.low_water is greater than high_water' : undefined
    },
    {
      key: 'pin_only_on_trusted_peers',
      failure: ({ pinOnlyOnTrustedPeers, pinOnlyOnUntrustedPeers }) =>
        pinOnlyOnTrustedPeers && pinOnlyOnUntrustedPeers
          ? 'cluster.pin_only_on_trusted_peers and pin_only_on_untrusted_peers cannot both be true'
          : undefined
    },
    {
      key: 'replication_factor_min',
      failure: ({ replicationFactorMin, replicationFactorMax }) =>
        replicationFailure(replicationFactorMin, replicationFactorMax)
    }
  ]
})
