import { once } from 'node:events'
import { attack } from './attack.ts'
import { TRUSTED_ATTACKS, UNTRUSTED_ATTACKS } from './attacks/index.ts'
import type { Target } from './port.ts'

/** One attack. It runs in its own process, so that CPU and memory use of the target can be measured separately. */
export interface AttackJob {
  target: Target
  name: string
  seed: number
  count: number
}

const [job] = (await once(process, 'message')) as [AttackJob]
const { target, name, seed, count } = job
const chosen = [...UNTRUSTED_ATTACKS, ...TRUSTED_ATTACKS].find((each) => each.name === name)
if (chosen === undefined) throw new Error(`unknown attack "${name}"`)
// The parent process checks the target continuously.
const inputs = await chosen.inputs(seed, count)
await attack(target, chosen, inputs, async () => {})
process.send?.(inputs.length, () => process.exit())
