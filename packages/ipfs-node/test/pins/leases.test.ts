import { FingerprintSet } from '@ipfs-cluster/dag'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { Leases } from '../../src/pins/leases.ts'

const block = (i: number): Uint8Array => Buffer.from(`block ${i}`)

afterEach(() => {
  jest.restoreAllMocks()
})

describe('Leases', () => {
  it('protect blocks from before and during a collection until its end', async () => {
    const leases = new Leases()
    const before = leases.acquire()
    before.protect(block(0))
    await leases.beginCollection()
    const since = leases.acquire()
    since.protect(block(1))
    before.protect(block(2))
    before.release()
    since.release()
    expect([0, 1, 2, 3].map((i) => leases.protects(block(i)))).toEqual([true, true, true, false])
    leases.endCollection()
    expect([0, 1, 2].map((i) => leases.protects(block(i)))).toEqual([false, false, false])
  })

  it('protect blocks while a collection copies those protected before', async () => {
    const leases = new Leases()
    const lease = leases.acquire()
    for (let i = 0; i < 1000; i++) lease.protect(block(i))
    const begun = leases.beginCollection()
    lease.protect(block(1000))
    lease.release()
    await begun
    for (let i = 0; i <= 1000; i++) expect(leases.protects(block(i))).toBe(true)
  })

  it('are checked with one lookup, regardless of their number', async () => {
    const leases = new Leases()
    await leases.beginCollection()
    for (let i = 0; i < 500; i++) {
      using lease = leases.acquire()
      lease.protect(block(i))
    }
    const has = jest.spyOn(FingerprintSet.prototype, 'has')
    expect(leases.protects(block(-1))).toBe(false)
    expect(has).toHaveBeenCalledTimes(1)
  })
})
