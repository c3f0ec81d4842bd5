import type { Fault } from '../scenario/steps.ts'
import type { World, WorldEvents } from './world.ts'

const KINDS = ['power-loss', 'power-loss', 'disk-full', 'disk-full', 'kill', 'stop', 'partition'] as const

/** Approximate milliseconds in which a peer stores and applies a small base. */
const APPLY_TIME = 12

/** The range of a fault's duration in milliseconds. */
const FAULT_LENGTH = { min: 100, max: 10_000 }

/** Aims faults at peers that join a history base. A join takes milliseconds, so faults at random times miss it. */
export function interruptBaseJoins(world: World, inject: (fault: Fault) => void): void {
  const { scenario, scheduler, timeline } = world
  const random = scheduler.random('base faults')
  const onLog = ({ machine, text }: WorldEvents['log']): void => {
    if (!text.startsWith('fetching the history base') || !random.chance(scenario.baseFaults)) return
    const delay = 2 * scenario.latency + random.uniform(0, APPLY_TIME)
    const length = Math.round(random.logUniform(FAULT_LENGTH.min, FAULT_LENGTH.max))
    const step = { at: timeline.now + delay, peer: world.all.indexOf(machine), for: length }
    const kind = random.pick(KINDS)
    const fault: Fault = kind === 'partition' ? { do: kind, ...step, with: [] } : { do: kind, ...step }
    if (fault.at < scenario.duration) scheduler.schedule(delay, scheduler.kernel, () => inject(fault))
  }
  for (const events of [world.events, world.followerEvents]) events.on('log', onLog)
}
