import { FakeIpfs, testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { expect, it } from '@jest/globals'
import { ClusterError } from '@ipfs-cluster/api'
import { keyOfCid } from '../../src/state/cid-key.ts'
import { IpfsPinset } from '../../src/tracker/ipfs-pinset.ts'

const PINNED = { cid: testCid(1).toString(), maxDepth: -1 }

/** An IPFS node that cannot look up pins. */
class FailingIpfs extends FakeIpfs {
  readonly #failure: Error

  constructor(failure: Error) {
    super()
    this.#failure = failure
    this.held.set(PINNED.cid, 'recursive')
  }

  override async findPins(): Promise<never> {
    throw this.#failure
  }
}

it('does not wait once more for a node that hangs', async () => {
  const ipfs = new FailingIpfs(new DOMException('it does not respond', 'TimeoutError'))
  using held = new IpfsPinset(ipfs).openSnapshot()
  await held.find([PINNED], {})
  expect(held.error).toContain('it does not respond')
  await expect(held.load({})).rejects.toThrow('it does not respond')
  expect(ipfs.calls).toEqual([])
})

it('lists the pins of a node that cannot look them up', async () => {
  using held = new IpfsPinset(new FailingIpfs(new ClusterError('ERR_IPFS', 'no pin'))).openSnapshot()
  await held.find([PINNED], {})
  expect([held.error, held.has(PINNED)]).toEqual(['no pin', false])
  await held.load({})
  expect([held.error, held.has(PINNED)]).toEqual([undefined, true])
})

it('shares a table among overlapping snapshots, but no observation from before a snapshot was opened', async () => {
  const ipfs = new FakeIpfs()
  const pinset = new IpfsPinset(ipfs)
  using first = pinset.openSnapshot({ size: 1 })
  // More snapshots than a table has generations.
  for (let n = 0; n < 1100; n++) {
    const isHeld = n % 2 === 0
    ipfs.held.set(PINNED.cid, isHeld ? 'recursive' : 'unpinned')
    using later = pinset.openSnapshot({ size: 1, isAutomatic: true })
    await later.load({})
    expect([first.has(PINNED), later.has(PINNED)]).toEqual([true, isHeld])
    pinset.onChange(keyOfCid(testCid(1)))
    expect(later.has(PINNED)).toBe(true)
  }
})

it('ignores the late answer to an earlier snapshot', async () => {
  const ipfs = new FakeIpfs()
  ipfs.held.set(PINNED.cid, 'recursive')
  const pinset = new IpfsPinset(ipfs)
  using first = pinset.openSnapshot({ size: 1 })
  const loading = first.load({})
  using second = pinset.openSnapshot({ size: 1 })
  await loading
  expect([first.has(PINNED), second.has(PINNED)]).toEqual([true, false])
})
