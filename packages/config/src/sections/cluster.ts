import { hostname } from 'node:os'
import { isPeerId, replicationFailure } from '@ipfs-cluster/api'
import {
  addresses,
  addressList,
  bool,
  byteSize,
  duration,
  int,
  optionalDuration,
  path,
  secret,
  text,
  uint
} from '../schema/kinds.ts'
import { group, option, section } from '../schema/option.ts'
import { randomSecret } from '../secret.ts'
import { above0, notBelow0, unsetOrNotBelow0 } from './checks.ts'

export const clusterSection = section({
  key: 'cluster',
  env: 'CLUSTER',
  goStruct: 'configJSON',
  doc:
    'General settings of the peer, including its name, the cluster secret, listen addresses and default ' +
    'replication factors.',
  options: {
    id: option(text, {
      default: '',
      written: 'never',
      doc:
        'Legacy location of the peer ID. If `identity.json` does not exist, the peer creates that file from this ' +
        'value.'
    }),
    peername: option(text, {
      default: hostname,
      doc: 'Human-readable name of this peer. The name does not have to be unique.'
    }),
    private_key: option(text, {
      default: '',
      written: 'never',
      hidden: true,
      doc:
        'Legacy location of the private key. If `identity.json` does not exist, the peer creates that file from ' +
        'this value.'
    }),
    secret: option(secret, {
      default: randomSecret,
      absent: 'zero',
      hidden: true,
      failure: (reason) => `error loading cluster secret from config: ${reason}`,
      doc:
        'Pre-shared key of the private network. All peers must use the same secret. If the secret is empty, any ' +
        'host can connect.'
    }),
    leave_on_shutdown: option(bool, {
      default: false,
      doc:
        'If true, the peer leaves the cluster and deletes its local pinset when it shuts down. Enable this only on ' +
        'temporary peers.'
    }),
    listen_multiaddress: option(addresses, {
      default: ['/ip4/0.0.0.0/tcp/9096', '/ip4/0.0.0.0/udp/9096/quic'],
      absent: 'zero',
      failure: (reason) => `error parsing listen_multiaddress: ${reason}`,
      check: (value) => (value.length === 0 ? 'cluster.listen_multiaddress is undefined' : undefined),
      range: 'not empty',
      doc: 'Addresses on which the peer accepts connections from other peers. Only TCP and WebSocket are supported.'
    }),
    announce_multiaddress: option(addresses, {
      default: [],
      absent: 'zero',
      failure: (reason) => `error parsing announce: ${reason}`,
      doc:
        'Addresses to announce to other peers instead of the detected addresses. Set this option if the peer is ' +
        'behind a NAT.'
    }),
    no_announce_multiaddress: option(addresses, {
      default: [],
      absent: 'zero',
      failure: (reason) => `error parsing no_announce: ${reason}`,
      doc: 'Addresses that the peer never announces to other peers.'
    }),
    enable_relay_hop: option(bool, {
      default: true,
      absent: 'zero',
      doc: 'If true, this peer relays connections between peers that cannot reach each other directly.'
    }),
    relay_peer: option(text, {
      default: '',
      written: 'changed',
      check: (value) => (value === '' || isPeerId(value) ? undefined : 'cluster.relay_peer must be a peer ID'),
      doc:
        'ID of a peer that relays requests to the peers that this peer cannot reach directly. Set the same ID on ' +
        'all peers. The relay must have `enable_relay_hop` set. The Go release ignores this option.'
    }),
    connection_manager: group({
      high_water: option(int, {
        default: 400,
        absent: 'zero',
        ...above0('cluster.connection_manager.high_water is invalid'),
        doc: 'Number of open connections above which the peer starts to close idle connections.'
      }),
      low_water: option(int, {
        default: 100,
        absent: 'zero',
        ...above0('cluster.connection_manager.low_water is invalid'),
        doc: 'Number of open connections at which the peer stops closing idle connections.'
      }),
      grace_period: option(duration, {
        default: 120_000,
        check: (value) => (value === 0 ? 'cluster.connection_manager.grace_period is invalid' : undefined),
        range: 'not 0',
        doc: 'How long a new connection is protected from being closed as idle.'
      })
    }),
    resource_manager: group({
      enabled: option(bool, {
        default: true,
        absent: 'zero',
        doc: 'If true, the peer limits its number of connections based on the memory and file descriptor budgets.'
      }),
      memory_limit_bytes: option(uint, {
        default: 0,
        absent: 'zero',
        doc: 'Memory budget for connections, in bytes. If 0, the budget is a quarter of the system memory.'
      }),
      file_descriptors_limit: option(uint, {
        default: 0,
        absent: 'zero',
        doc: 'File descriptor budget for connections. If 0, only the memory budget applies.'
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
        doc: 'How often the peer updates its Gossipsub mesh, which is the set of peers that it forwards messages to.'
      }),
      d_factor: option(int, {
        default: 4,
        absent: 'zero',
        ...above0('cluster.pubsub.d_factor is invalid'),
        doc:
          'Multiplier for the number of peers that this peer forwards each message to (its Gossipsub mesh). ' +
          'Higher values spread messages faster but cause more traffic.'
      }),
      history_gossip: option(int, {
        default: 2,
        absent: 'zero',
        ...above0('cluster.pubsub.history_gossip is invalid'),
        doc:
          'How long the peer advertises a message to peers that it did not forward the message to. The value is a ' +
          'number of heartbeat intervals.'
      }),
      history_length: option(int, {
        default: 6,
        absent: 'zero',
        ...above0('cluster.pubsub.history_length is invalid'),
        doc:
          'How long the peer caches a message so that other peers can request it. The value is a number of ' +
          'heartbeat intervals.'
      }),
      flood_publish: option(bool, {
        default: false,
        absent: 'zero',
        doc:
          'If true, the peer sends its own messages to all connected subscribers directly. If false, it sends ' +
          'them to a subset (its Gossipsub mesh), which forwards them. Metrics always go to all connected subscribers.'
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
      doc:
        'How often the peer reconciles its pin tracker with the pinset and removes expired pins. ' +
        'After a slow scan, the peer pauses for four times its duration, up to 12 intervals.'
    }),
    pin_recover_interval: option(duration, {
      default: 720_000,
      ...above0('cluster.pin_recover_interval is invalid'),
      doc:
        'How often the peer retries failed pins. ' +
        'After a slow comparison with the IPFS node, the peer pauses for four times its duration, up to 12 intervals.'
    }),
    replication_factor_min: option(int, {
      default: -1,
      doc: 'Default minimum number of replicas for a pin. Use -1 to pin on every peer.'
    }),
    replication_factor_max: option(int, {
      default: -1,
      doc: 'Default maximum number of replicas for a pin. Use -1 to pin on every peer.'
    }),
    monitor_ping_interval: option(duration, {
      default: 15_000,
      ...above0('cluster.monitoring_interval is invalid'),
      doc:
        'How often the peer sends a ping. Other peers consider it down if they receive no ping for twice this ' +
        'interval.'
    }),
    peer_watch_interval: option(duration, {
      default: 5000,
      ...above0('cluster.peer_watch_interval is invalid'),
      doc: 'How often the peer refreshes its list of cluster members.'
    }),
    mdns_interval: option(duration, {
      default: 10_000,
      doc: 'How often the peer uses mDNS to discover peers on the local network. Use 0 to disable mDNS.'
    }),
    pin_only_on_trusted_peers: option(bool, {
      default: false,
      absent: 'zero',
      doc: 'If true, pins are allocated only to trusted peers.'
    }),
    pin_only_on_untrusted_peers: option(bool, {
      default: false,
      absent: 'zero',
      doc:
        'If true, pins are allocated only to untrusted peers. Replicas on untrusted peers do not normally count ' +
        'toward the replication factor, but with this option they do.'
    }),
    disable_repinning: option(bool, {
      default: true,
      absent: 'zero',
      doc:
        'Disables automatic repair. If true, pins stay allocated to a peer that is down. If false, they are ' +
        'reallocated to other peers. `init` sets this option to false, unless it configures a Go peer.'
    }),
    repair: group({
      after: option(optionalDuration, {
        default: undefined,
        written: 'changed',
        ...unsetOrNotBelow0('cluster.repair.after is invalid'),
        doc:
          'How long a peer or its IPFS node must be down before its pins are reallocated. Applies only if ' +
          '`disable_repinning` is false. By default there is no delay, but `init` sets 10 minutes.'
      }),
      rebuild_shards_after: option(optionalDuration, {
        default: undefined,
        written: 'changed',
        ...unsetOrNotBelow0('cluster.repair.rebuild_shards_after is invalid'),
        doc:
          'How long a peer or its IPFS node must be down before its shards are rebuilt. Defaults to ' +
          '`repair.after`, or to 10 minutes if neither option is set. Applies even if `disable_repinning` is true.'
      }),
      release_after: option(duration, {
        default: 600_000,
        written: 'changed',
        ...notBelow0('cluster.repair.release_after is invalid'),
        doc:
          'How long the peer keeps the shards that are no longer needed after `ec convert`. The delay also ' +
          'applies when a pin moves from a follower to other peers. If the follower is not permitted to check the ' +
          'new replicas, it keeps its own replica for this long.'
      }),
      concurrency: option(int, {
        default: 1000,
        written: 'changed',
        ...above0('cluster.repair.concurrency is invalid'),
        doc:
          'Maximum number of pins that this peer repairs at a time. A repair is finished when the new replica is ' +
          'pinned.'
      }),
      max_bytes: option(byteSize, {
        default: 0,
        written: 'changed',
        doc:
          'Maximum size of the replicas that this peer moves at a time for repairs, drains and rebalancing together. ' +
          'A larger pin moves alone, and a pin of unknown size counts as the average. Use 0 for no limit.'
      }),
      scrub_interval: option(duration, {
        default: 30 * 24 * 60 * 60_000,
        written: 'changed',
        ...notBelow0('cluster.repair.scrub_interval is invalid'),
        doc:
          'How often the peer verifies the blocks of its pins and shards, and repairs damaged blocks. Replicated pins ' +
          'are first verified one interval after the first start. Use 0 to disable scrubbing. The embedded IPFS node ' +
          'verifies its own blocks and does not need this option.'
      })
    }),
    trash_retention: option(duration, {
      default: 0,
      written: 'changed',
      ...notBelow0('cluster.trash_retention is invalid'),
      doc:
        'How long the peer keeps the content of a removed pin, so that `trash restore` can bring it back. Only the ' +
        'time in which the peer runs counts. `init --embedded-ipfs` sets 24 hours. Followers have no trash.'
    }),
    protect_apis: option(bool, {
      default: false,
      written: 'changed',
      doc:
        'If true, the APIs of this peer require credentials, except through its local socket. Invited peers inherit ' +
        'the option, but unlike `access.require_credentials` it changes no other peer. `init --embedded-ipfs` sets it.'
    }),
    ipns_lifetime: option(duration, {
      default: 48 * 60 * 60_000,
      written: 'changed',
      check: (value) => (value < 10_000 ? 'cluster.ipns_lifetime is invalid' : undefined),
      range: 'at least "10s"',
      doc:
        'How long the IPNS record of a published alias is valid. IPNS publishing is experimental. ' +
        'A peer renews the record after a twelfth of this time. ' +
        'DHT servers keep a record for at most 48 hours.'
    }),
    follower_mode: option(bool, {
      default: false,
      absent: 'zero',
      written: 'filled',
      doc: 'If true, the peer is a read-only follower. It replicates the pinset but rejects requests to change it.'
    }),
    peerstore_file: option(path, {
      default: '',
      written: 'filled',
      doc: 'File that stores the addresses of known peers. If empty, the file is named `peerstore`.'
    }),
    peer_addresses: option(addressList, {
      default: [],
      absent: 'zero',
      failure: (reason) => `error parsing peer_addresses: ${reason}`,
      doc:
        'Addresses of peers to connect to at startup. If an address does not end in `/p2p/PEER_ID`, any peer at ' +
        'that address is accepted. If an address has a DNS name and no peer ID, this peer dials every IP address ' +
        'that the name resolves to.'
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
