import { it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { SilentRestarts } from '../network/silent-restart.shared.ts'
import { OUR_BINS } from '../harness/peer.ts'

needs('go-release', 'namespaces', 'nftables').describe('a restart without closing the connections', () => {
  it('of a Go peer: pins and metrics reach the other side within 30 s', async () => {
    await using restarts = await SilentRestarts.start(OUR_BINS, pathOf('go-release'))
    await restarts.pinOnBothSides(30_000)
    // At the same address, a Go peer would dial from the port of the old connection, whose packets are dropped.
    await restarts.restart('new address')
    // First, since a Go peer repeats a head that it has published to nobody only after a minute or two.
    await restarts.untilMetricsArrive(30_000)
    await restarts.pinOnBothSides(30_000)
  })

  // A Go peer writes to the dead connection until its keep-alive fails after 40 s.
  it('of our peer: pins and metrics reach the other side once the Go peer has dropped the dead connection', async () => {
    await using restarts = await SilentRestarts.start(pathOf('go-release'), OUR_BINS)
    await restarts.pinOnBothSides(30_000)
    await restarts.restart('new address')
    await restarts.untilMetricsArrive(90_000)
    await restarts.pinOnBothSides(30_000)
  })
})
