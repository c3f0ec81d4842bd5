import { Random } from '../../src/platform/random.ts'
import type { Disk } from '../../src/storage/disk.ts'

/** A disk without latency, whose clock the test sets. */
export class InstantDisk implements Disk {
  isFull = false
  time = 0

  now(): number {
    return this.time
  }

  async wait(): Promise<void> {}
}

/** Returns the distinct results of many seeds, sorted. */
export async function outcomesOf(run: (random: Random) => Promise<string>): Promise<string[]> {
  const outcomes = await Promise.all(Array.from({ length: 200 }, (_, seed) => run(new Random(String(seed)))))
  return [...new Set(outcomes)].sort()
}
