import { withControl } from '@ipfs-cluster/api'
import { testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { expect, it } from '@jest/globals'
import { isRepinned, timesPinnedSoFar } from '../../src/consensus/repins.ts'

it('does not take an original that arrives after the start of a replacement for a re-pin', () => {
  const pin = testPin(testCid(1))
  const original = { pin, survivesUnpin: true }
  const edit = { pin, survivesUnpin: false }
  const replacedBy = { cid: testCid(2), timesPinned: timesPinnedSoFar([edit]), timestamp: pin.timestamp.seconds }
  const replaced = withControl(pin, { replacedBy })
  expect(isRepinned(replaced, [edit, original])).toBe(false)
  expect(isRepinned(replaced, [original, edit, original])).toBe(true)
})
