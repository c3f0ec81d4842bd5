import { poll } from '@ipfs-cluster/testing/until'
import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import type { SeverityEvent } from './severity-events.shared.ts'
import { SEVERITY_GROUPS } from './severity-events.shared.ts'
import type { Report } from './severity-testbed.shared.ts'
import { SeverityTestbed } from './severity-testbed.shared.ts'

/**
 * Rounds of health checks in which the surfaces have to agree. A harmless event gets few, so that a false alarm cannot
 * simply pass, but more than one, because metrics expire on a busy machine.
 */
const ROUNDS = { ok: 3, warning: 15, critical: 15 }

const RECOVERY_TIMEOUT = 120_000

needs('prometheus').describe('the severity in the health checks, the console and the alert rules', () => {
  describe.each(SEVERITY_GROUPS)('of $cluster', ({ start, events }) => {
    let testbed: SeverityTestbed

    beforeAll(async () => {
      testbed = new SeverityTestbed()
      await start(testbed)
      await testbed.startPrometheus()
      await testbed.nextRound()
      await untilHealthy(testbed)
    })
    afterEach(() => untilHealthy(testbed))
    afterAll(() => testbed[Symbol.asyncDispose]())

    it.each(events.map((event) => [event.severity, event.event, event] as const))(
      'is %s after this event: %s',
      async (severity, _name, event) => {
        await using undo = new AsyncDisposableStack()
        await event.produce(testbed, undo)
        let report: Report
        let rounds = 0
        do {
          await testbed.nextRound()
          report = await testbed.report()
        } while (!matches(report, event) && ++rounds < ROUNDS[severity])
        expect(matches(report, event) ? severity : report).toEqual(severity)

        await follow(testbed, report.problems.find(({ name }) => name === event.cause?.check)?.advice ?? '')
        if (event.isClearedByAdvice === true) await untilChecksPass(testbed)
      }
    )
  })
})

/** The cause must be among the reasons, so that no other problem can stand in for the event. */
function matches(
  { severities, problems, alerts }: Report,
  { severity, cause }: Pick<SeverityEvent, 'severity' | 'cause'>
): boolean {
  if (Object.values(severities).some((each) => each !== severity)) return false
  if (cause === undefined) return true
  return alerts.includes(cause.alert) && problems.some(({ name, state }) => name === cause.check && state === severity)
}

/** Runs the commands in a piece of advice. `CID` stands for the first pin that the previous command has listed. */
async function follow(testbed: SeverityTestbed, advice: string): Promise<void> {
  let listed = ''
  for (const [, line = ''] of advice.matchAll(/"ipfs-cluster-ctl ([^"]*)"/g)) {
    const output = await testbed.ctl(...line.replace(/\bCID\b/, listed).split(' '))
    listed = output.split(/\s/)[0] ?? ''
  }
}

async function untilChecksPass(testbed: SeverityTestbed): Promise<void> {
  await poll(async () => (await testbed.tryCtl('health', 'checks')).code === 0, {
    timeout: RECOVERY_TIMEOUT,
    describe: () => 'the advice has cleared the event'
  })
}

async function untilHealthy(testbed: SeverityTestbed): Promise<void> {
  let report: Report | undefined
  const reportsOk = async (): Promise<boolean> => {
    report = await testbed.report()
    return matches(report, { severity: 'ok' })
  }
  await poll(reportsOk, {
    timeout: RECOVERY_TIMEOUT,
    describe: () => `the cluster is healthy: ${JSON.stringify(report, null, 2)}`
  })
}
