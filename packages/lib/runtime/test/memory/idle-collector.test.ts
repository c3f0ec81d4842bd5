import { beforeEach, describe, expect, it } from '@jest/globals'
import { IdleCollector } from '../../src/memory/idle-collector.ts'

const MIB = 1024 * 1024

/** A simulated process. */
class SimulatedProcess {
  time = 1000
  used = 0
  size = 60 * MIB
  smallest = 25 * MIB
  collections = 0
  readonly collector = new IdleCollector({
    now: () => this.time,
    cpuTime: () => this.used,
    heapSize: () => this.size,
    collect: async () => {
      this.collections++
      this.time += 100
      this.used += 100
      this.size = this.smallest
    }
  })

  /** Simulates some seconds in which it uses a share of a core. @returns the number of collections so far */
  async run(seconds: number, share: number): Promise<number> {
    for (let i = 0; i < seconds; i++) {
      this.time += 1000
      this.used += 1000 * share
      await this.collector.check()
    }
    return this.collections
  }
}

describe('the collector of an idle process', () => {
  let simulated: SimulatedProcess

  beforeEach(() => {
    simulated = new SimulatedProcess()
  })

  it('waits until the process is idle, and collects once', async () => {
    expect(await simulated.run(60, 0.5)).toBe(0)
    expect(await simulated.run(2, 0.01)).toBe(1)
    expect(await simulated.run(600, 0.01)).toBe(1)
  })

  it('collects again when the heap has grown', async () => {
    await simulated.run(300, 0)
    simulated.size += 11 * MIB
    expect(await simulated.run(30, 0)).toBe(1)
    simulated.size += 2 * MIB
    expect(await simulated.run(30, 0)).toBe(2)
  })

  it('takes at most a thousandth of the time, however fast the heap grows', async () => {
    let seconds = 0
    for (; seconds < 3000; seconds++) {
      simulated.size += 30 * MIB
      await simulated.run(1, 0)
    }
    expect(simulated.collections).toBeGreaterThan(20)
    expect(simulated.collections * 0.1).toBeLessThanOrEqual((seconds + 100) / 1000)
  })

  it('does not repeat a collection that freed little', async () => {
    simulated.smallest = simulated.size
    expect(await simulated.run(600, 0)).toBe(1)
  })
})
