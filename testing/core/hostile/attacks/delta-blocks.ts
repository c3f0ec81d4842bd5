import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import { code as RAW } from 'multiformats/codecs/raw'
import { RPC_PROTOCOL } from '@ipfs-cluster/gorpc'
import { blockIdOf } from '@ipfs-cluster/merkle-crdt'
import { encodeDelta } from '../../../../packages/lib/merkle-crdt/src/blocks/delta.ts'
import { encodePin, msgpack, pinKey } from '../../../../packages/core/src/state/codec/index.ts'
import { until } from '../../../until.ts'
import { testPin } from '../../tracker/fakes.ts'
import type { Attack, Input } from '../attack.ts'
import { sample } from '../attack.ts'
import {
  anyBytes,
  anyFields,
  dagBlock,
  field,
  invalidCids,
  missingCid,
  mutated,
  numberField,
  preview,
  randomCid,
  text
} from '../bytes.ts'
import { announceHead } from '../gossip.ts'
import type { HostilePeer } from '../hostile-peer.ts'
import { header } from './rpc.ts'

const element = (key: Uint8Array, value: Uint8Array, id: Uint8Array = new Uint8Array(0)): Uint8Array =>
  field(1, Buffer.concat([field(1, key), field(2, id), field(3, value)]))
const tombstone = (key: Uint8Array, id: Uint8Array): Uint8Array =>
  field(2, Buffer.concat([field(1, key), field(2, id)]))
const priority = (n: bigint): Uint8Array => numberField(3, n)
const delta = (...parts: Uint8Array[]): Uint8Array => dagBlock(Buffer.concat([...parts, priority(1n)])).bytes

const KEYS = [
  '',
  '/',
  '//',
  '.',
  '/..',
  '/../../h/CIQ',
  '../../../../etc/passwd',
  '/a/b/c',
  '/x/v',
  '/x/p',
  '/\u0000',
  '/\n\u001b[31mline',
  '/CIQAAAA',
  '/__proto__',
  `/${'k'.repeat(100_000)}`,
  `/${'a/'.repeat(5000)}`
].map(text)

/** Malformed blocks, and valid ones with hostile content. */
function blocks(): Uint8Array[] {
  const lost = Array.from({ length: 100_000 }, (_, i) => missingCid(i))
  return [
    new Uint8Array(0),
    dagBlock(new Uint8Array(0)).bytes,
    dagBlock(text('no delta')).bytes,
    ...KEYS.map((key) => delta(element(key, text('no pin')))),
    ...KEYS.map((key) => delta(tombstone(key, text('/CIQUNKNOWN')))),
    ...KEYS.map((key) =>
      delta(element(key, field(1, new Uint8Array(36))), tombstone(key, text(`/${blockIdOf(missingCid(1))}`)))
    ),
    ...invalidCids().map((cid) =>
      delta(element(text('/CIQBED3K6YA5I3QQWLJOCHWXDRK5EXZQILBCKAPEDUJENZ5B5HJ5R3A'), field(1, cid)))
    ),
    ...[0n, 2n, 2n ** 31n, 2n ** 32n].map((n) => dagBlock(priority(n)).bytes),
    delta(element(text('/x'), new Uint8Array(1_500_000))),
    dagBlock(Buffer.concat(Array.from({ length: 20_000 }, (_, i) => element(text(`/k${i}`), text('v'))))).bytes,
    dagBlock(priority(5n), [missingCid(-5)]).bytes,
    dagBlock(priority(6n), lost.slice(0, 600)).bytes,
    dagBlock(priority(6n), lost.slice(0, 40_000)).bytes,
    ...invalidCids()
      .slice(4)
      .map((cid) =>
        Buffer.concat([
          field(2, Buffer.concat([field(1, cid), field(2, new Uint8Array(0)), numberField(3, 0n)])),
          field(1, priority(3n))
        ])
      )
  ]
}

/** Heights that cannot be incremented. Separate from the others because a replica keeps those it accepts. */
export const HUGE_HEIGHTS = [2n ** 52n, 2n ** 53n - 2n, 2n ** 53n - 1n, 2n ** 53n, 2n ** 63n, 2n ** 64n - 1n]

/** Adds a pin and removes it. */
async function verifyDelivery(peer: HostilePeer): Promise<void> {
  const name = `pin ${Math.random()}`
  const pin = testPin(CID.createV1(RAW, randomCid().multihash), { name })
  const key = pinKey(pin.cid)
  const addition = dagBlock(encodeDelta({ elements: [{ key, value: encodePin(pin) }], tombstones: [], priority: 1 }))
  const request = Buffer.concat([header('PinTracker', 'Status'), msgpack.encodeMsgpack(msgpack.cid, pin.cid)])
  const isPinned = async (): Promise<boolean> => (await peer.request(RPC_PROTOCOL, request)).includes(name)
  await announceHead(peer, addition.bytes)
  await until('the announced pin is added', isPinned)
  const tombstones = [{ key, id: blockIdOf(addition.cid) }]
  await announceHead(peer, dagBlock(encodeDelta({ elements: [], tombstones, priority: 2 }), [addition.cid]).bytes)
  await until('the pin is removed', async () => !(await isPinned()))
}

/** Malformed and hostile deltas of a trusted peer. */
export const deltaBlocksAttack: Attack = {
  name: 'delta blocks',
  verifyDelivery,
  inputs: async (seed, count) => {
    const made = blocks()
    const good = delta(element(text('/CIQA'), text('v')), tombstone(text('/CIQB'), text('/CIQC')))
    const random = fc.oneof(
      anyBytes,
      anyFields,
      anyFields.map((data) => dagBlock(data).bytes),
      mutated([good])
    )
    const all = [...made, ...(await sample(random, seed, Math.max(0, count - made.length)))]
    return all.map((bytes, i): Input => ({
      description: `delta: ${preview(bytes)}`,
      send: async (peer) => {
        // Push every other block unsolicited, while the target is subscribed.
        const isPushed = i % 2 === 0 && peer.subscribers.push([bytes]).length > 0
        if (!isPushed) await announceHead(peer, bytes)
      }
    }))
  }
}
