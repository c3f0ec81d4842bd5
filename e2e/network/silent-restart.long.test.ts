import { needs } from '../../scripts/jest/needs.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { SilentRestarts } from './silent-restart.shared.ts'

needs('namespaces', 'nftables').it(
  'pins reach the other peer within 30 s after each of 20 silent restarts',
  async () => {
    await using restarts = await SilentRestarts.start(OUR_BINS, OUR_BINS)
    for (let round = 1; round <= 20; round++) {
      await restarts.restart(round % 3 === 0 ? 'new address' : 'same address')
      await restarts.pinOnBothSides(30_000)
      // In the other rounds, the next restart comes while the last dead connection is still open.
      if (round % 4 === 0) await restarts.untilMetricsArrive(30_000)
    }
  },
  900_000
)
