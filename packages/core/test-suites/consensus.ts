import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Time } from '@ipfs-cluster/api'
import { levelDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { startAll, stopAll } from '@ipfs-cluster/runtime'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import type { Consensus, ConsensusHooks } from '@ipfs-cluster/core'
import { numberedPin as pin, testCid } from './support.ts'

/** Dependencies of the consensus under test. */
export interface ConsensusSetup {
  /** A temporary directory. */
  readonly directory: string
  readonly datastore: Datastore
  readonly hooks: ConsensusHooks
}

/** Requirements for every consensus with a single peer. Each consensus has its own suites for several peers. */
export function consensusSuite(name: string, make: (setup: ConsensusSetup) => Consensus): void {
  describe(`${name}, as every consensus,`, () => {
    let directory = ''
    let hookCalls: string[] = []
    let datastore: Datastore
    let consensus: Consensus

    const start = async (): Promise<void> => {
      datastore = levelDatastore({ location: `${directory}/leveldb` })
      const hooks: ConsensusHooks = {
        onPut: (pin) => void hookCalls.push(`+ ${pin.name}`),
        onDelete: (cid) => void hookCalls.push(`- ${cid.toString()}`),
        outbox: (changes) => changes.map(({ key }) => ({ type: 'put', key: `/test/${key}`, value: new Uint8Array(1) }))
      }
      consensus = make({ directory, datastore, hooks })
      await startAll([datastore, consensus])
      await consensus.ready()
    }
    beforeEach(async () => {
      directory = await mkdtemp(join(tmpdir(), 'ipfs-cluster-consensus-'))
      hookCalls = []
      await start()
    })
    afterEach(async () => {
      await stopAll([datastore, consensus])
      await rm(directory, { recursive: true, force: true })
    })

    const names = async (): Promise<string[]> =>
      (await Array.fromAsync(consensus.state.list())).map((each) => each.name)

    it('has a pin once it is acknowledged, and has called the hooks', async () => {
      await consensus.logPin(pin(1))
      expect(await consensus.state.get(testCid(1))).toEqual(pin(1))
      expect(hookCalls).toEqual(['+ pin 1'])
      expect(await consensus.state.count()).toBe(1)
    })

    it('calls the hooks in the order of the changes', async () => {
      for (const n of [3, 1, 2]) await consensus.logPin(pin(n))
      await consensus.logPin(pin(1, { name: 'changed' }))
      await consensus.logUnpin(pin(3))
      expect(hookCalls).toEqual(['+ pin 3', '+ pin 1', '+ pin 2', '+ changed', `- ${testCid(3).toString()}`])
      expect(await names()).toEqual(['changed', 'pin 2'])
    })

    it('accepts many concurrent changes', async () => {
      await Promise.all(Array.from({ length: 200 }, (_, n) => consensus.logPin(pin(n))))
      expect(await consensus.state.count()).toBe(200)
      await Promise.all(Array.from({ length: 200 }, (_, n) => consensus.logUnpin(pin(n))))
      expect(await names()).toEqual([])
    })

    it('ignores the removal of a missing pin', async () => {
      await consensus.logUnpin(pin(1))
      expect(hookCalls).toEqual([])
    })

    it('drops a repair of a pin that has been changed or removed', async () => {
      await consensus.logPin(pin(1))
      await consensus.logPin(pin(2))
      await consensus.logPin(pin(1, { name: 'changed' }))
      await consensus.logUnpin(pin(2))
      const moved = pin(1, { allocations: ['12D3KooWMAWNNLgRRsWu5Ah4hd6ecnoWGg78kCGpHaY7UAAJiLrF'] })
      expect(await consensus.swapPin(pin(1), moved, { cause: 'placement' })).toBe(false)
      expect(await consensus.swapPin(pin(2), pin(2), { cause: 'placement' })).toBe(false)
      expect(await names()).toEqual(['changed'])
    })

    it('swaps a pin only for the one that was read', async () => {
      expect(await consensus.swapPin(undefined, pin(1))).toBe(true)
      expect(await consensus.swapPin(undefined, pin(1, { name: 'second' }))).toBe(false)
      expect(await consensus.swapPin(pin(1), pin(1, { name: 'third' }))).toBe(true)
      expect(await consensus.swapPin(pin(1), pin(1, { name: 'fourth' }))).toBe(false)
      expect(await consensus.swapPin(pin(2), pin(2))).toBe(false)
      expect(await names()).toEqual(['third'])
    })

    it('removes an expired pin only if it is unchanged', async () => {
      const soon = new Time(2_000_000_000)
      await consensus.logPin(pin(1, { expireAt: soon }))
      await consensus.logPin(pin(2, { expireAt: new Time(2_100_000_000) }))
      for (const n of [1, 2, 3])
        expect(await consensus.logUnpin(pin(n, { expireAt: soon }), { ifUnchanged: true })).toBe(n === 1)
      expect(await names()).toEqual(['pin 2'])
    })

    it('writes the outbox in the same batch as the change', async () => {
      await consensus.logPin(pin(1))
      const written: string[] = []
      for await (const keys of datastore.keys({ prefix: '/test/' })) written.push(...keys)
      expect(written).toHaveLength(1)
    })

    it('keeps everything across a restart, without calling the hooks again', async () => {
      for (const n of [1, 2, 3]) await consensus.logPin(pin(n))
      await consensus.logUnpin(pin(2))
      await stopAll([datastore, consensus])
      hookCalls = []
      await start()
      expect(await names()).toEqual(['pin 1', 'pin 3'])
      expect(hookCalls).toEqual([])
      await consensus.logPin(pin(4))
      expect(await consensus.state.count()).toBe(3)
    })

    it('is its only peer, and trusts itself', async () => {
      const [self = '', ...others] = await consensus.peers()
      expect(others).toEqual([])
      expect(consensus.isTrusted(self)).toBe(true)
    })

    it('has nothing left when it was cleaned', async () => {
      await consensus.logPin(pin(1))
      await consensus.stop?.()
      await consensus.clean()
      await datastore.close()
      await start()
      expect(await names()).toEqual([])
      await consensus.logPin(pin(2))
      expect(await names()).toEqual(['pin 2'])
    })
  })
}
