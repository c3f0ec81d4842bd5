/** The thread in which simulations run, one at a time. */
import { parentPort } from 'node:worker_threads'
import { Platform } from '../platform/platform.ts'
import type { Job, Report } from './messages.ts'

/** Real milliseconds between progress reports. */
const REPORT_INTERVAL = 250

const realNow = performance.now.bind(performance)
const platform = new Platform()
// Libraries capture globals when they load, so they must load after the platform.
const { simulate } = await import('./simulate.ts')

function report(message: Report): void {
  parentPort?.postMessage(message)
}

async function run(job: Job): Promise<void> {
  report({ type: 'progress', time: 0 })
  let reportedAt = -Infinity
  const result = await simulate(platform, job, (time) => {
    if (realNow() - reportedAt < REPORT_INTERVAL) return
    reportedAt = realNow()
    report({ type: 'progress', time })
  })
  const { heapUsed, external } = process.memoryUsage()
  report({ type: 'result', result, memory: heapUsed + external })
}

parentPort?.on('message', (job: Job) => void run(job))
