import { expect, it } from '@jest/globals'
import { readAlertRules } from '../../scripts/lib/metrics-page.ts'
import { ALERT_SCENARIOS } from './alert-scenarios.shared.ts'

it('has a fault scenario in alert-scenarios.shared.ts for each Prometheus alert', () => {
  const covered = ALERT_SCENARIOS.flatMap(({ alerts }) => alerts.map((name) => `IpfsCluster${name}`))
  expect(new Set(covered)).toEqual(new Set(readAlertRules().map(({ alert }) => alert)))
})
