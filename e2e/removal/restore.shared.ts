import { expect } from '@jest/globals'
import { rawCid } from '../harness/cids.ts'
import type { Peer } from '../harness/peer.ts'

export const CIDS = Array.from({ length: 6 }, (_, n) => rawCid(`restored ${n}`).toString())
export const TWO_REPLICAS = { CLUSTER_REPLICATIONFACTORMIN: '2', CLUSTER_REPLICATIONFACTORMAX: '2' }

export async function succeeds(run: ReturnType<Peer['ctl']>): Promise<void> {
  expect(await run).toMatchObject({ code: 0 })
}
