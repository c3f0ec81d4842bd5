import { describe, expect, it } from '@jest/globals'
import { Time } from '@ipfs-cluster/api'
import { SettledCounts } from '../../../src/tracker/listing/settled-counts.ts'

const NOTHING = { queued: 0, running: 0, error: 0 }
const IDLE = { pin: NOTHING, unpin: NOTHING, remote: NOTHING }

function inSeconds(seconds: number): Time {
  return Time.fromUnixNanoseconds(Time.now().toUnixNanoseconds() + BigInt(seconds) * 1_000_000_000n)
}

describe('counts of settled pins', () => {
  it('are outdated until the first comparison, and some time after a change', () => {
    const counts = new SettledCounts()
    expect(counts.isOutdated(Time.now())).toBe(true)
    counts.newTally().done()
    expect(counts.isOutdated(inSeconds(3600))).toBe(false)
    counts.onChange()
    expect(counts.isOutdated(Time.now())).toBe(false)
    expect(counts.isOutdated(inSeconds(11))).toBe(true)
    const tally = counts.newTally()
    tally.add('remote')
    // More changes may arrive during the comparison.
    counts.onChange()
    tally.done()
    expect(counts.isOutdated(inSeconds(11))).toBe(true)
    expect(counts.combine(3, IDLE, false).statuses).toEqual({ remote: 1, pinned: 2 })
    counts.newTally().done()
    expect(counts.isOutdated(inSeconds(11))).toBe(false)
  })
})
