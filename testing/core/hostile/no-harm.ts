import { expect } from '@jest/globals'
import { attack, SEED } from './attack.ts'
import type { Attack } from './attack.ts'
import type { Victim } from './victim.ts'

/** Number of inputs per attack. */
const COUNT = 200

/** Maximum growth of the process in bytes. Both the attackers and the target run in it. */
const MAX_GROWTH = 400 * 1024 * 1024

/** Runs an attack, and expects the target to keep its pins, to respond, and to use little memory. */
export async function expectNoHarm(victim: Victim, one: Attack): Promise<void> {
  const all = await one.inputs(SEED, COUNT)
  expect(all.length).toBeGreaterThanOrEqual(COUNT)
  await victim.takeSnapshot()
  const before = process.memoryUsage().rss
  await attack(victim.target, one, all, () => victim.expectAlive())
  await victim.expectUnharmed()
  expect(process.memoryUsage().rss - before).toBeLessThan(MAX_GROWTH)
}
