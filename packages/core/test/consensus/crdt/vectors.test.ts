import {
  dump,
  PEER_B,
  pinOf,
  TestBlocks,
  testReplica,
  TestTopic,
  vectorPin,
  withoutRevoked
} from '@ipfs-cluster/testing/core/consensus/crdt/support'
import type { TestReplica } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { readVector } from '@ipfs-cluster/testing/core/vectors'
import { describe, expect, it } from '@jest/globals'
import { parseCid } from '@ipfs-cluster/api'
import { decodePin, encodePin } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { crdtTopic } from '@ipfs-cluster/core/consensus/crdt'
import { readBlock } from '@ipfs-cluster/merkle-crdt'
import type { Delta } from '@ipfs-cluster/merkle-crdt'
import { decodeBroadcast, encodeBroadcast } from '../../../../lib/merkle-crdt/src/sync/broadcast.ts'
import { stampOf } from '../../../src/consensus/crdt/retention-stamps.ts'

type Dump = Record<string, string>

interface Step {
  op: string
  pins: unknown
  broadcast_hex: string | null
  block: {
    cid: string
    block_hex: string
    delta: { elements: { value_hex: string }[]; tombstones: unknown[] } | null
  } | null
  datastore_after: Dump
  put_hook_keys: string[] | null
  delete_hook_keys: string[] | null
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')

describe('a replica that is alone', () => {
  it('makes the blocks, messages and keys that a Go replica makes', async () => {
    const vector = await readVector<{ datastore_initial: Dump; steps: Step[] }>('crdt_single_replica.json')
    const source = new TestBlocks()
    let before = vector.datastore_initial
    let head: string | undefined
    for (const step of vector.steps) {
      const topic = new TestTopic()
      const replica = testReplica({}, { broadcaster: topic.broadcaster('self'), deltas: source })
      await replica.start()
      // Each step starts from the state of the Go replica, which lists tombstones of a key in random order.
      if (head) topic.deliver({ from: PEER_B, data: encodeBroadcast([parseCid(head)]) })
      await replica.consensus.set.settled()
      expect(await dump(replica.datastore, '/c/')).toEqual(withoutRevoked(before))
      replica.events.length = 0

      await apply(step, replica, vector.steps)
      // A direct or expiring pin ends with a retention stamp, which changes the hash of its block.
      let isStamped = false
      if (step.block && step.broadcast_hex) {
        const expected = readBlock(Buffer.from(step.block.block_hex, 'hex'))
        const [made] = decodeBroadcast(topic.sent[0]!.data)
        const { delta, links } = readBlock((await replica.consensus.set.blocks.get(made!))!)
        expect([step.op, comparable(delta), links]).toEqual([step.op, comparable(expected.delta), expected.links])
        isStamped = delta.elements.some(({ value }) => stampOf(value) !== undefined)
        source.bytes.set(expected.id, expected.bytes)
        head = step.block.cid
      }
      if (!isStamped && (step.block?.delta?.tombstones.length ?? 0) < 2) {
        const stored = await dump(replica.datastore, '/c/')
        expect([step.op, stored]).toEqual([step.op, withoutRevoked(step.datastore_after)])
        expect(topic.sent.map(({ data }) => hex(data))).toEqual(step.broadcast_hex ? [step.broadcast_hex] : [])
      }
      const kinds = replica.events.map((event) => event.split(' ')[0]).sort()
      const expected = [
        ...(step.delete_hook_keys ?? []).map(() => 'delete'),
        ...(step.put_hook_keys ?? []).map(() => 'put')
      ]
      expect([step.op, kinds]).toEqual([step.op, expected])
      before = step.datastore_after
      await replica.stop()
    }
  })

  async function apply({ op, pins, block }: Step, { consensus }: TestReplica, steps: readonly Step[]): Promise<void> {
    if (op.startsWith('batch')) {
      const named = vectorPin(steps[1]!.pins)
      const [direct] = block!.delta!.elements
      const added = decodePin(Buffer.from(direct!.value_hex, 'hex'))
      // Submitted at the same time, so that they share a group commit.
      await Promise.all([consensus.logPin(added), consensus.logPin({ ...named, name: 'x' }), consensus.logUnpin(named)])
    } else if (op.startsWith('remove')) await consensus.logUnpin(pinOf(parseCid(pins as string)))
    else await consensus.logPin(vectorPin(pins))
  }

  const comparable = ({ elements, tombstones, priority }: Delta): unknown => ({
    elements: elements.map(({ key, value }) => [
      key,
      hex(stampOf(value) === undefined ? value : value.subarray(0, encodePin(decodePin(value)).length))
    ]),
    tombstones: tombstones.map(({ key, id }) => `${key} ${id}`).sort(),
    priority
  })
})

it('topics have the names of the Go release', async () => {
  const vectors = await readVector<{ name: string; json_value: Record<string, string> }[]>('crdt_messages.json')
  const topics = vectors.filter(({ name }) => name.startsWith('topic')).map(({ json_value: topic }) => topic)
  expect(topics.map((topic) => crdtTopic(topic['cluster_name']!))).toEqual(topics.map((topic) => topic['topic']))
  expect(topics.length).toBeGreaterThan(0)
})
