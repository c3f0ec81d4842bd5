import { spawnSync } from 'node:child_process'
import { beforeAll, expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { pin } from '../harness/pins.ts'
import { GO_FAMILIES, scrape, useMonitoredCluster } from './metrics.shared.ts'

needs('prometheus').describe('the metrics of a peer', () => {
  const { cluster } = useMonitoredCluster()
  // Some families have no samples until there is a pin.
  beforeAll(async () => void (await pin(cluster.at(0), rawCid('one'))))

  it('pass promtool checks, except for names inherited from the Go release or libp2p', async () => {
    const { stdout, stderr } = spawnSync('promtool', ['check', 'metrics'], {
      input: await scrape(cluster.at(0)),
      encoding: 'utf8'
    })
    const findings = (stdout + stderr).split('\n').filter((line) => line !== '' && !line.startsWith('libp2p_'))
    const counters = Object.entries(GO_FAMILIES).filter(([, type]) => type === 'counter')
    expect(findings.sort()).toEqual(
      counters.map(([name]) => `${name} counter metrics should have "_total" suffix`).sort()
    )
  })
})
