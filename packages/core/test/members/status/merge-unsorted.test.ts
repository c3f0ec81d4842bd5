import { collect, OTHER_PEER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { expect, it } from '@jest/globals'
import type { PinInfo } from '@ipfs-cluster/api'
import { pinInfo } from '../../../src/tracker/status.ts'
import { mergeUnsorted } from '../../../src/members/status/merge-unsorted.ts'

async function* statuses(peerId: string, count: number, onEnd?: (sent: number) => void): AsyncGenerator<PinInfo> {
  const source = { peerId, peername: '', ipfsPeerId: '', ipfsPeerAddresses: [] }
  let n = 0
  try {
    while (n < count) yield pinInfo(testPin(testCid(n++)), source, 'pin_queued')
  } finally {
    onEnd?.(n)
  }
}

it('merges the statuses of a pin in bounded batches', async () => {
  const batches = await collect(mergeUnsorted([statuses(PEER, 25), statuses(OTHER_PEER, 3)], 10))
  expect(batches.map(({ length }) => length)).toEqual([10, 10, 5])
})

it('reads little ahead, and ends the sources when the consumer leaves', async () => {
  const { promise, resolve } = Promise.withResolvers<number>()
  for await (const _ of mergeUnsorted([statuses(PEER, 1000, resolve)], 10)) break
  expect(await promise).toBeLessThan(15)
})

it('throws the error of a source', async () => {
  const failing = statuses(PEER, 3, () => {
    throw new Error('aborted')
  })
  await expect(collect(mergeUnsorted([failing, statuses(OTHER_PEER, 100)]))).rejects.toThrow('aborted')
})
