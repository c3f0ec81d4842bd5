import { describe, expect, it } from '@jest/globals'
import { ClusterError, defaultPinOptions, pinWithOptions } from '@ipfs-cluster/api'
import { CID } from 'multiformats/cid'
import { skipExposedPeers } from '../../../src/allocation/allocator/skip-exposed-peers.ts'
import { StartupAllocator } from '../../../src/allocation/allocator/startup-allocator.ts'

const pin = pinWithOptions(
  CID.parse('bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'),
  defaultPinOptions()
)

function failingFor(attempts: number): { calls: () => number; allocate: () => Promise<string[]> } {
  let calls = 0
  return {
    calls: () => calls,
    allocate: async () => {
      if (++calls <= attempts) throw new ClusterError('ERR_NOT_ENOUGH_PEERS', 'not enough peers')
      return ['peer']
    }
  }
}

describe('StartupAllocator', () => {
  it('waits for the metrics of other peers after the start', async () => {
    const late = failingFor(2)
    const allocator = new StartupAllocator(late, async () => true)
    allocator.afterStart()
    await expect(allocator.allocate({ pin })).resolves.toEqual(['peer'])
    expect(late.calls()).toBe(3)
  })

  it('admits and refuses the peers whose pings arrive while it waits', async () => {
    let refused = 'unknown at first'
    const startup = new StartupAllocator(
      {
        async allocate({ exclude = [] }) {
          refused = 'public'
          if (exclude.includes('unknown at first')) throw new ClusterError('ERR_NOT_ENOUGH_PEERS', 'not enough peers')
          return ['unknown at first', 'public'].filter((peer) => !exclude.includes(peer))
        }
      },
      async () => true
    )
    startup.afterStart()
    const allocator = skipExposedPeers(startup, () => new Map([[refused, 'a reason']]), String)
    await expect(allocator.allocate({ pin })).resolves.toEqual(['unknown at first'])
  })

  it('does not wait if there are no other peers, or after an abort', async () => {
    const alone = new StartupAllocator(failingFor(1), async () => false)
    alone.afterStart()
    await expect(alone.allocate({ pin })).rejects.toMatchObject({ code: 'ERR_NOT_ENOUGH_PEERS' })
    const allocator = new StartupAllocator(failingFor(Infinity), async () => true)
    allocator.afterStart()
    await expect(allocator.allocate({ pin }, { signal: AbortSignal.timeout(10) })).rejects.toThrow('aborted')
  })

  it('fails at once after the startup time', async () => {
    const allocator = new StartupAllocator(failingFor(1), async () => true)
    await expect(allocator.allocate({ pin })).rejects.toMatchObject({ code: 'ERR_NOT_ENOUGH_PEERS' })
  })
})
