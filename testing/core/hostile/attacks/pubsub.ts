import * as fc from 'fast-check'
import type { Metric } from '@ipfs-cluster/api'
import { RPC_PROTOCOL } from '@ipfs-cluster/gorpc'
import { encodeBroadcast } from '../../../../packages/lib/merkle-crdt/src/sync/broadcast.ts'
import { peerIdToBytes } from '../../../../packages/core/src/state/codec/index.ts'
import { encodeMsgpack, metricMsgpack } from '../../../../packages/core/src/state/codec/msgpack/index.ts'
import { crdtTopic } from '../../../../packages/core/src/consensus/crdt/topic.ts'
import { METRICS_TOPIC } from '../../../../packages/core/src/allocation/monitor/metric-message.ts'
import { until } from '../../../until.ts'
import type { Attack, Input } from '../attack.ts'
import { sample } from '../attack.ts'
import {
  anyBytes,
  anyFields,
  dagBlock,
  field,
  framed,
  invalidCids,
  missingCid,
  mutated,
  numberField,
  preview,
  repeat,
  text
} from '../bytes.ts'
import { announceHead, gossip } from '../gossip.ts'
import type { Flaw } from '../gossip.ts'
import type { HostilePeer } from '../hostile-peer.ts'
import { header } from './rpc.ts'

const MESHSUB = '/meshsub/1.1.0'

/** A valid metric with some fields replaced. */
function metric(fields: Partial<Metric>): Uint8Array {
  const now = BigInt(Date.now()) * 1_000_000n
  const whole: Metric = {
    ...{ name: 'ping', peer: '12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5', value: 'x' },
    ...{ expire: now + 1_000_000_000n, valid: true, weight: 0n, partitionable: false, receivedAt: 0n },
    ...fields
  }
  return encodeMsgpack(metricMsgpack, whole)
}

const INT64 = 2n ** 63n - 1n

function metrics(): Uint8Array[] {
  const good = metric({})
  return [
    ...[0n, 1n, -1n, INT64, -INT64 - 1n].flatMap((n) => [
      metric({ expire: n }),
      metric({ weight: n }),
      metric({ expire: INT64, weight: n })
    ]),
    ...['', '\n\u001b[2J', 'ping\nERROR: forged', '__proto__', 'x'.repeat(300), 'freespace', 'tag:group'].flatMap(
      (name) => [
        metric({ name }),
        metric({ name, value: 'NaN' }),
        metric({ name, value: 'x'.repeat(100_000) }),
        metric({ name, expire: INT64, partitionable: true })
      ]
    ),
    ...[
      '{}',
      '{"peername":"\\u0000","ipfs_id":5}',
      '[[[',
      '{"ipfs_addresses":["/x"]}',
      '{"__proto__":{"x":1}}',
      'é'.repeat(30_000)
    ].map((value) => metric({ value })),
    metric({ valid: false }),
    // Weight and expiry as floats: NaN, infinity, the largest and smallest ones, 0.5.
    ...['7ff8000000000000', '7ff0000000000000', '7fefffffffffffff', 'ffefffffffffffff', '3fe0000000000000'].flatMap(
      (float) => [withField(good, 'w', `cb${float}`), withField(good, 'e', `cb${float}`)]
    ),
    withField(good, 'e', 'cfffffffffffffffff'),
    withField(good, 'w', 'cfffffffffffffffff'),
    Buffer.concat([good, new Uint8Array(500_000)])
  ]
}

/** Appends an entry to a map, which overrides an earlier one with the same key. */
function withField(map: Uint8Array, key: string, valueHex: string): Uint8Array {
  const longer = Uint8Array.from(map)
  longer[0] = (longer[0] ?? 0x80) + 1
  return Buffer.concat([longer, Uint8Array.of(0xa0 + key.length), text(key), Buffer.from(valueHex, 'hex')])
}

function heads(): Uint8Array[] {
  const cids = invalidCids()
  const head = (cid: Uint8Array): Uint8Array => field(1, field(1, cid))
  return [
    ...cids,
    ...cids.map(head),
    Buffer.concat(cids.slice(4).map(head)),
    encodeBroadcast(Array.from({ length: 20_000 }, (_, i) => missingCid(i))),
    encodeBroadcast([missingCid(-1)]),
    repeat(field(1, new Uint8Array(0)), 100_000),
    repeat(head(missingCid(-2).bytes), 5000),
    numberField(1, 5n),
    new Uint8Array(0),
    new Uint8Array(1_000_000)
  ]
}

const FLAWS: readonly Flaw[] = [
  'unsigned',
  'badly signed',
  'signed by another',
  'of another',
  'no sender',
  'short seqno'
]

/** What is no message at all: subscriptions, and the control messages of the mesh. */
function controls(topic: string): Uint8Array[] {
  const subscription = (name: string): Uint8Array => field(1, Buffer.concat([numberField(1, 1n), field(2, text(name))]))
  const ids = (count: number): Uint8Array =>
    Buffer.concat(Array.from({ length: count }, (_, i) => field(2, text(`an identity ${i}`))))
  const control = (number: number, body: Uint8Array): Uint8Array => field(3, field(number, body))
  return [
    Buffer.concat(Array.from({ length: 5000 }, (_, i) => subscription(`topic ${i}`))),
    subscription('x'.repeat(200_000)),
    repeat(subscription(topic), 5000),
    control(1, Buffer.concat([field(1, text(topic)), ids(5000)])),
    control(2, Buffer.concat(Array.from({ length: 5000 }, (_, i) => field(1, text(`an identity ${i}`))))),
    repeat(control(3, field(1, text(topic))), 2000),
    repeat(control(4, Buffer.concat([field(1, text(topic)), numberField(3, 2n ** 63n)])), 1000),
    control(4, Buffer.concat([field(1, text(topic)), repeat(field(2, field(1, new Uint8Array(38))), 100)])),
    control(5, Buffer.concat(Array.from({ length: 5000 }, (_, i) => field(1, text(`an identity ${i}`))))),
    field(3, new Uint8Array(10_000))
  ]
}

/** Maximum frame size on the shared stream. The target resets the stream for larger ones. */
const MAX_PUBLISHED = 1_000_000

function publish(peer: HostilePeer, frame: Uint8Array): Promise<void> {
  return frame.length > MAX_PUBLISHED ? peer.send(MESHSUB, frame, 'leave') : peer.publish(frame)
}

/** Publishes a metric, and waits until the target lists this peer. */
async function expectMetricAccepted(peer: HostilePeer): Promise<void> {
  const request = Buffer.concat([header('Cluster', 'Peers'), Uint8Array.of(0x80)])
  const id = Buffer.from(peerIdToBytes(peer.id))
  const isListed = async (): Promise<boolean> => (await peer.request(RPC_PROTOCOL, request)).includes(id)
  await until('an earlier metric has expired', async () => !(await isListed()))
  await until('the metric is accepted', async () => {
    const expire = BigInt(Date.now() + 1000) * 1_000_000n
    await peer.publish(await gossip(peer, METRICS_TOPIC, metric({ peer: peer.id, expire })))
    return isListed()
  })
}

/** Announces a head, and waits until the target requests the block. */
async function expectHeadRequested(peer: HostilePeer): Promise<void> {
  await announceHead(peer, dagBlock(Buffer.concat([text(Math.random().toString()), numberField(3, 1n)])).bytes)
}

/** Malformed and forged pubsub messages, and invalid metrics and heads. */
export const pubsubAttack: Attack = {
  name: 'pubsub',
  verifyDelivery: async (peer) => {
    await expectMetricAccepted(peer)
    await expectHeadRequested(peer)
  },
  inputs: async (seed, count) => {
    const made = (peer: HostilePeer): string[] => [METRICS_TOPIC, crdtTopic(peer.target.clusterName), 'another topic']
    const inputs: Input[] = []
    const add = (which: number, data: Uint8Array, flaw: Flaw = 'none'): void => {
      inputs.push({
        description: `on topic ${which}, ${flaw}: ${preview(data)}`,
        send: async (peer) => publish(peer, await gossip(peer, made(peer)[which] ?? '', data, flaw))
      })
    }
    for (const data of metrics()) add(0, data)
    for (const data of heads()) add(1, data)
    for (const flaw of FLAWS)
      for (const which of [0, 1, 2]) add(which, which === 0 ? metric({}) : encodeBroadcast([missingCid(7)]), flaw)
    for (const which of [0, 1, 2]) add(which, new Uint8Array(1_200_000))
    const rest = Math.max(30, count - inputs.length)
    const random = fc.oneof(anyBytes, anyFields, mutated([metric({})]), mutated([encodeBroadcast([missingCid(3)])]))
    for (const [data, which] of await sample(fc.tuple(random, fc.nat(2)), seed, rest)) add(which, data)
    return inputs
  }
}

/** Malformed gossipsub frames, and excessive control messages. */
export const meshAttack: Attack = {
  name: 'mesh',
  verifyDelivery: expectHeadRequested,
  inputs: async (seed, count) => {
    const made = controls(METRICS_TOPIC).map(framed)
    const random = await sample(fc.oneof(anyBytes, anyFields.map(framed)), seed, Math.max(0, count - made.length))
    return [...made, ...random].map((bytes) => ({
      description: `on the stream: ${preview(bytes)}`,
      send: (peer) => peer.send(MESHSUB, bytes, 'leave')
    }))
  }
}
