import { poll } from '@ipfs-cluster/testing/until'
import { it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { readAlertRules } from '../../scripts/lib/metrics-page.ts'
import type { Sample } from '../harness/prometheus.ts'
import { Prometheus } from '../harness/prometheus.ts'
import { ALERT_SCENARIOS } from './alert-scenarios.shared.ts'
import { AlertTestbed, shortened } from './alert-testbed.shared.ts'

// Times are in milliseconds.
const SCRAPE_INTERVAL = 2000
const STATE_TIMEOUT = 180_000
const SCENARIO_TIMEOUT = 900_000

/** How long an alert must stay in a state. This replaces the `for` clause, so that a single sample does not count. */
const HOLD_TIME = 2.5 * SCRAPE_INTERVAL

/** Factors by which the times in the expressions are shortened. */
const DEFAULT_SPEEDUP = 20
const SPEEDUPS: Readonly<Record<string, number>> = { PinStuck: 3600, StorageFullSoon: 360 }

needs('root', 'prometheus', 'strace', 'prlimit').describe('the alerts', () => {
  it.each(ALERT_SCENARIOS.map((scenario) => [scenario.fault, scenario] as const))(
    'fire on %s and resolve afterward',
    async (_name, scenario) => {
      await using testbed = new AlertTestbed()
      const fault = await scenario.setUp(testbed)
      const peers = Object.fromEntries(testbed.cluster.peers.map((peer, i) => [`peer${i}`, peer]))
      await using prometheus = await Prometheus.start(peers, SCRAPE_INTERVAL)
      // A failed scrape also makes an expression return nothing, which must not count as a resolved alert.
      const scrapeFailed = `absent(sum(up) == ${testbed.cluster.peers.length})`

      const untilState = async (alert: string, state: 'inactive' | 'firing' | 'resolved'): Promise<void> => {
        const query = state === 'firing' ? expressionOf(alert) : `(${expressionOf(alert)}) or ${scrapeFailed}`
        let samples: readonly Sample[] = []
        let since: number | undefined
        const hasHeld = async (): Promise<boolean> => {
          samples = await prometheus.query(query)
          const isInState = state === 'firing' ? samples.length > 0 : samples.length === 0
          since = isInState ? (since ?? performance.now()) : undefined
          return since !== undefined && performance.now() - since >= HOLD_TIME
        }
        const describe = (): string => `${alert} is ${state}. The query ${query} returned ${JSON.stringify(samples)}`
        await poll(hasHeld, { timeout: STATE_TIMEOUT, describe })
      }

      await Promise.all(scenario.alerts.map((alert) => untilState(alert, 'inactive')))
      await fault.inject(prometheus)
      await Promise.all(scenario.alerts.map((alert) => untilState(alert, 'firing')))
      await fault.clear()
      await Promise.all(scenario.alerts.map((alert) => untilState(alert, 'resolved')))
    },
    SCENARIO_TIMEOUT
  )
})

/** Returns the expression of an alert, with shortened times. */
function expressionOf(name: string): string {
  const rule = readAlertRules().find(({ alert }) => alert === `IpfsCluster${name}`)
  if (rule === undefined) throw new Error(`there is no alert ${name}`)
  return shortened(rule.expr, SPEEDUPS[name] ?? DEFAULT_SPEEDUP)
}
