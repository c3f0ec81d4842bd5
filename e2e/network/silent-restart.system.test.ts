import { expect } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { SilentRestarts } from './silent-restart.shared.ts'

needs('namespaces', 'nftables').it(
  'a peer that restarts without closing its connections rejoins pubsub and delta exchange',
  async () => {
    await using restarts = await SilentRestarts.start(OUR_BINS, OUR_BINS)
    for (const address of ['same address', 'new address'] as const) {
      await restarts.restart(address)
      await restarts.pinOnBothSides(30_000)
      await restarts.untilMetricsArrive(30_000)
    }
    expect(restarts.staying.daemon.stderr).not.toMatch(/secret|in use twice/)
  }
)
