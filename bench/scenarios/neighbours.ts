import { setTimeout as sleep } from 'node:timers/promises'
import { Neighbours } from '../lib/neighbours.ts'
import { cpuSeconds } from '../lib/process-cost.ts'
import type { Figure, Scenario } from '../lib/scenario.ts'
import { withPeers } from '../lib/several-peers.ts'
import { median } from '../lib/statistics.ts'

/** Peers and simulated neighbours, and the seconds for which peers are watched: metrics are sent every 15 seconds. */
const SIZES = {
  small: { peers: 3, simulated: 5, seconds: 3 },
  full: { peers: 12, simulated: 50, seconds: 45 }
}

/** Seconds until a cluster that has just formed is idle. */
const SETTLING = 20

/** Seconds until the second measurement. V8 compiles the code for metrics in the first two minutes of a cluster. */
const WARMING = 55

/** What a peer costs that has nothing to do, by the number of other peers. */
export const neighbours: Scenario = {
  name: 'neighbours',
  async run(context) {
    const { peers, simulated, seconds } = SIZES[context.scale === 'small' ? 'small' : 'full']
    const idleShare = async (pids: readonly number[], others: string, delay = SETTLING): Promise<Figure> => {
      if (context.scale !== 'small') await sleep(delay * 1000)
      const before = pids.map((pid) => cpuSeconds(pid))
      await sleep(seconds * 1000)
      const shares = pids.map((pid, i) => (cpuSeconds(pid) - (before[i] ?? 0)) / seconds)
      return { name: `CPU when idle ${others}`, value: 100 * median(shares), unit: '%' }
    }
    const amongPeers = async (processes: readonly { pid: number }[]): Promise<Figure[]> => {
      const pids = processes.map(({ pid }) => pid)
      const early = await idleShare(pids, `of one of ${peers} peers`)
      return context.scale === 'small'
        ? [early]
        : [early, await idleShare(pids, `of one of ${peers} peers, after two minutes`, WARMING)]
    }
    return [
      ...(await withPeers(peers, context, ({ daemons }) => amongPeers(daemons))),
      ...(await withPeers(1, context, async ({ first }) => {
        await using _ = await Neighbours.join(first, simulated)
        return [await idleShare([first.daemon.pid], `with ${simulated} simulated neighbours`)]
      }))
    ]
  }
}
