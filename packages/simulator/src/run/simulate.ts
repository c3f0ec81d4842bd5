import { loadPlugins } from '@ipfs-cluster/core/internal-do-not-import/peer'
import { World } from '../cluster/world.ts'
import { sumOfChecks } from '../invariants/checks.ts'
import type { Platform } from '../platform/platform.ts'
import type { RunResult } from '../result.ts'
import { serviceConfigOf } from '../scenario/service-config.ts'
import type { Job } from './messages.ts'
import { Simulation } from './simulation.ts'

/** Modules that the libp2p network imports on demand. Loading one during a run would be real I/O. */
const LAZY_MODULES = ['host.ts', 'secret-check.ts']

/**
 * Runs a scenario in this thread.
 *
 * @param onProgress - often receives the virtual milliseconds so far
 * @throws ClusterError `ERR_PLUGIN` if a plugin cannot be loaded
 */
export async function simulate(
  platform: Platform,
  { scenario, keepsTimeline }: Job,
  onProgress: (time: number) => void
): Promise<RunResult> {
  for (const name of scenario.network === 'libp2p' ? LAZY_MODULES : []) {
    await import(new URL(name, import.meta.resolve('@ipfs-cluster/core/network')).href)
  }
  // Libraries throw errors for control flow, and their stack traces cost a tenth of a run.
  Error.stackTraceLimit = keepsTimeline ? 20 : 0
  const config = serviceConfigOf(scenario)
  const world = new World(scenario, config, await loadPlugins(config, { directory: process.cwd() }))
  const { scheduler, timeline } = world
  const simulation = new Simulation(world)
  scheduler.schedule(0, scheduler.kernel, () => void simulation.run().then(() => scheduler.stop()))
  await platform.run(scheduler, {
    onProgress: () => onProgress(scheduler.now),
    onEscape: (operation) =>
      timeline.fail('determinism', `${scheduler.current.name} used real I/O: ${stackOf(new Error(operation))}`),
    onCrash: (error) => timeline.fail('lifecycle', `${scheduler.current.name} crashed: ${stackOf(error)}`)
  })
  const { violation } = timeline
  return {
    hash: scheduler.history.digest(),
    violation,
    events: scheduler.events,
    virtualSeconds: scheduler.now / 1000,
    measurements: simulation.measurements(),
    checks: sumOfChecks([world.checks.counts, world.finalChecks.counts]),
    samples: simulation.samples,
    timeline: keepsTimeline || violation !== undefined ? timeline.entries() : []
  }
}

function stackOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message).replace(/^Error: /, '') : String(error)
}
