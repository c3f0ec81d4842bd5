import { defaultServiceConfig } from '@ipfs-cluster/config'
import * as merkleCrdt from '@ipfs-cluster/merkle-crdt'
import { describe, expect, it } from '@jest/globals'
import { DEFAULT_ALLOCATE_BY } from '../../src/allocation/allocator/defaults.ts'
import * as informer from '../../src/allocation/informer/defaults.ts'
import * as monitor from '../../src/allocation/monitor/defaults.ts'
import * as crdt from '../../src/consensus/crdt/defaults.ts'
import { DEFAULT_PIN_RECOVER_INTERVAL, DEFAULT_STATE_SYNC_INTERVAL } from '../../src/controllers/defaults.ts'
import * as repair from '../../src/controllers/placement/defaults.ts'
import { IPFS_HTTP_DEFAULTS } from '../../src/ipfs/defaults.ts'
import { DEFAULT_PEER_WATCH_INTERVAL } from '../../src/members/defaults.ts'
import * as network from '../../src/network/defaults.ts'
import { DEFAULT_IPNS_LIFETIME } from '../../src/operations/aliases/ipns/rules.ts'
import { DEFAULT_REPLICATION_FACTOR } from '../../src/operations/pin/defaults.ts'
import * as pintracker from '../../src/tracker/defaults.ts'

const made = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb' })

/** Components can be used without a service.json, so some defaults are declared twice, see docs/dev/decisions/0010. */
describe('defaults of components match those of their configuration sections', () => {
  it.each([
    [made.cluster.replicationFactorMin, DEFAULT_REPLICATION_FACTOR],
    [made.cluster.replicationFactorMax, DEFAULT_REPLICATION_FACTOR],
    [made.cluster.stateSyncInterval, DEFAULT_STATE_SYNC_INTERVAL],
    [made.cluster.pinRecoverInterval, DEFAULT_PIN_RECOVER_INTERVAL],
    [made.cluster.pinRecoverInterval, pintracker.DEFAULT_RECOVER_INTERVAL],
    [made.cluster.ipnsLifetime, DEFAULT_IPNS_LIFETIME],
    [made.cluster.peerWatchInterval, DEFAULT_PEER_WATCH_INTERVAL],
    [made.cluster.monitorPingInterval, monitor.DEFAULT_PING_INTERVAL],
    [made.cluster.dialPeerTimeout, network.DEFAULT_DIAL_TIMEOUT],
    [made.cluster.connectionManager, network.DEFAULT_WATERMARKS],
    [made.cluster.pubsub, expect.objectContaining(network.DEFAULT_PUBSUB)],
    [made.cluster.listenMultiaddress, expect.arrayContaining([...network.DEFAULT_LISTEN])],
    [made.cluster.repair.concurrency, repair.DEFAULT_CONCURRENCY],
    [made.consensus.crdt?.datastoreNamespace, merkleCrdt.DEFAULT_NAMESPACE],
    [made.consensus.crdt?.peersetMetric, crdt.DEFAULT_PEERSET_METRIC],
    [made.consensus.crdt?.rebroadcastInterval, merkleCrdt.DEFAULT_REBROADCAST_INTERVAL],
    [made.consensus.crdt?.repairInterval, merkleCrdt.DEFAULT_REPAIR_INTERVAL],
    [made.consensus.crdt?.batching.maxQueueSize, crdt.DEFAULT_MAX_QUEUE_SIZE],
    [made.ipfsConnector.ipfshttp, expect.objectContaining(IPFS_HTTP_DEFAULTS)],
    [made.pinTracker.stateless.maxPinQueueSize, pintracker.DEFAULT_MAX_PIN_QUEUE_SIZE],
    [made.pinTracker.stateless.concurrentPins, pintracker.DEFAULT_CONCURRENT_PINS],
    [made.pinTracker.stateless.priorityPinMaxAge, pintracker.DEFAULT_PRIORITY_PIN_MAX_AGE],
    [made.pinTracker.stateless.priorityPinMaxRetries, pintracker.DEFAULT_PRIORITY_PIN_MAX_RETRIES],
    [made.monitor.pubsubmon.checkInterval, monitor.DEFAULT_CHECK_INTERVAL],
    [made.allocator.balanced.allocateBy, DEFAULT_ALLOCATE_BY],
    [made.informer.disk?.metricTtl, informer.DEFAULT_METRIC_TTL],
    [made.informer.pinqueue?.metricTtl, informer.DEFAULT_METRIC_TTL],
    [made.informer.pinqueue?.weightBucketSize, informer.DEFAULT_WEIGHT_BUCKET_SIZE],
    [made.informer.tags?.metricTtl, informer.DEFAULT_METRIC_TTL]
  ])('%j', (configured, builtIn) => expect(configured).toEqual(builtIn))
})
