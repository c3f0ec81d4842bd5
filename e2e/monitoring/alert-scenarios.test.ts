import { expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { readAlertRules } from '../../scripts/lib/metrics-page.ts'
import { root } from '../../scripts/lib/project.ts'
import { ALERT_SCENARIOS } from './alert-scenarios.shared.ts'
import { SEVERITY_GROUPS } from './severity-events.shared.ts'

const EVENTS = SEVERITY_GROUPS.flatMap(({ events }) => events)

it('has a fault scenario or a severity event for each Prometheus alert', () => {
  const covered = [
    ...ALERT_SCENARIOS.flatMap(({ alerts }) => alerts.map((name) => `IpfsCluster${name}`)),
    ...EVENTS.flatMap(({ cause }) => cause?.alert ?? [])
  ]
  expect(new Set(covered)).toEqual(new Set(readAlertRules().map(({ alert }) => alert)))
})

it('tests exactly the events that the monitoring guide lists, with their severities', () => {
  const guide = readFileSync(join(root, 'docs/how-to/monitoring.md'), 'utf8')
  const rows = guide.matchAll(/^\| (.+?) +\| (ok|warning|critical) +\|$/gm)
  const listed = Array.from(rows, ([, event, severity]) => `${event}: ${severity}`)
  expect(listed.sort()).toEqual(EVENTS.map(({ event, severity }) => `${event}: ${severity}`).sort())
})
