import { setTimeout as sleep } from 'node:timers/promises'
import { emptyPin, Time } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { create } from 'multiformats/hashes/digest'

/** A raw CIDv1 with a digest derived from the number. Larger numbers have larger keys. */
export function testCid(n: number): CID {
  const digest = new Uint8Array(32)
  new DataView(digest.buffer).setUint32(0, n)
  new DataView(digest.buffer).setUint32(28, n)
  return CID.createV1(raw.code, create(0x12, digest))
}

/** A pin on all peers, in the form that the state returns. */
export function numberedPin(n: number, fields: Partial<Pin> = {}): Pin {
  const everywhere = { replicationFactorMin: -1, replicationFactorMax: -1, allocations: [] }
  return { ...emptyPin(testCid(n)), ...everywhere, origins: [], name: `pin ${n}`, timestamp: new Time(1e9), ...fields }
}

/** Repeats an assertion until it holds. After a minute, throws its last error. */
export async function eventually(assertion: () => Promise<void> | void): Promise<void> {
  const deadline = performance.now() + 60_000
  for (;;) {
    try {
      return await assertion()
    } catch (err) {
      if (performance.now() > deadline) throw err
    }
    await sleep(10, undefined, { ref: false })
  }
}
