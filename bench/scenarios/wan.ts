import type { Scenario } from '../lib/scenario.ts'
import { Stack } from '../lib/stack.ts'
import { largeFile, ROUND_TRIP, Steps } from './content.ts'

const MEBIBYTES = { small: 4, full: 32, large: 256 }

/**
 * Adds and pins a large file with three replicas at three sites. The peers are as distant as their IPFS nodes, because
 * the Go release sends the blocks of an upload between the peers.
 */
export const wan: Scenario = {
  name: 'wan',
  async run(context) {
    if (!Stack.supports(context)) return []
    const size = MEBIBYTES[context.scale]
    await using stack = new Stack(context, ROUND_TRIP)
    const steps = await Steps.start(stack, ROUND_TRIP)
    const subject = `a file of ${size} MiB at ${ROUND_TRIP} ms`
    const figures = [
      ...(await steps.add(`add ${subject}`, largeFile(size, 1000))),
      ...(await steps.pin(`pin ${subject}`, largeFile(size, 2000)))
    ]
    // Each of the two files goes to two other hosts.
    if (stack.relayedBytes < 4 * size * 2 ** 20) throw new Error('blocks have bypassed the delay')
    return figures
  }
}
