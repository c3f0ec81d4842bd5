import { Worker } from 'node:worker_threads'
import { messageOf } from '@ipfs-cluster/runtime'
import type { RunResult, Violation } from '../result.ts'
import type { Scenario } from '../scenario/scenario.ts'
import { pluginsOf } from '../scenario/service-config.ts'
import type { Job, Report } from './messages.ts'

const MIB = 1024 * 1024

/**
 * The memory use in bytes at which a worker is replaced. Node.js keeps parts of earlier runs alive through their abort
 * signals.
 */
export const RECYCLE_MEMORY = 1536 * MIB

/** Real milliseconds that a new worker gets for loading the peer code, in addition to the stall timeout. */
const LOAD_TIMEOUT = 120_000

export interface RunnerInit {
  /**
   * Bytes of heap that a run may use.
   *
   * @default 4 GiB
   */
  memory?: number | undefined
  /**
   * Real milliseconds without progress after which a run fails, for example in an endless loop.
   *
   * @default 120_000
   */
  stallTimeout?: number | undefined
  /** URLs of modules that the worker imports first, for example to plant a fault in the peers. */
  imports?: readonly string[]
}

export interface RunOptions {
  /**
   * Returns the timeline even if the run passes, and adds stack traces to crashes.
   *
   * @default false
   */
  keepsTimeline?: boolean | undefined
  /** Receives the virtual milliseconds so far, a few times per second. */
  onProgress?: (time: number) => void
}

/**
 * Runs scenarios in a worker thread, one at a time. Reusing the thread saves seconds of loading and compiling per run.
 */
export class Runner implements AsyncDisposable {
  readonly #init: RunnerInit
  #worker: Worker | undefined

  constructor(init: RunnerInit = {}) {
    this.#init = init
  }

  /**
   * Runs one scenario. A run that crashes or hangs returns a violation, and the next run gets a new thread.
   *
   * @throws ConfigError if the `config` of the scenario is invalid
   */
  async run(scenario: Scenario, { keepsTimeline = false, onProgress }: RunOptions = {}): Promise<RunResult> {
    const { stallTimeout = 120_000 } = this.#init
    const plugins = pluginsOf(scenario)
    const worker = (this.#worker ??= this.#startWorker())
    const { promise, resolve, reject } = Promise.withResolvers<Extract<Report, { type: 'result' }>>()
    const onStall = (): void => reject(new Error(`no progress for ${stallTimeout / 1000} s of real time`))
    let watchdog = setTimeout(onStall, LOAD_TIMEOUT + stallTimeout)
    let time = 0
    const onExit = (code: number): void => reject(new Error(`simulated code called process.exit(${code})`))
    const onReport = (report: Report): void => {
      if (report.type === 'result') return resolve(report)
      clearTimeout(watchdog)
      watchdog = setTimeout(onStall, stallTimeout)
      time = report.time
      onProgress?.(time)
    }
    worker.on('message', onReport).on('error', reject).on('exit', onExit)
    worker.postMessage({ scenario, keepsTimeline } satisfies Job)
    try {
      const { result, memory } = await promise
      // The state of a plugin module, or real I/O that is still pending, would affect the next run.
      const isTainted = plugins.length > 0 || result.violation?.invariant === 'determinism'
      if (isTainted || memory > Math.min(RECYCLE_MEMORY, (this.#init.memory ?? Infinity) / 2))
        await this[Symbol.asyncDispose]()
      return result
    } catch (error) {
      await this[Symbol.asyncDispose]()
      const violation = { ...explainCrash(error, plugins), time: time / 1000 }
      return {
        hash: '',
        violation,
        events: 0,
        virtualSeconds: time / 1000,
        measurements: {},
        checks: { made: {}, exempted: {}, skipped: {} },
        samples: [],
        timeline: []
      }
    } finally {
      clearTimeout(watchdog)
      worker.off('message', onReport).off('error', reject).off('exit', onExit)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const worker = this.#worker
    this.#worker = undefined
    await worker?.terminate()
  }

  #startWorker(): Worker {
    const { memory = 4096 * MIB, imports = [] } = this.#init
    return new Worker(new URL('worker.ts', import.meta.url), {
      execArgv: ['--conditions=@ipfs-cluster/source', '--no-warnings', ...imports.map((url) => `--import=${url}`)],
      resourceLimits: { maxOldGenerationSizeMb: memory / MIB, maxYoungGenerationSizeMb: 192 }
    })
  }
}

/** A thread that hangs or exits leaves no stack trace, so its plugins are only suspects. */
function explainCrash(error: unknown, plugins: readonly string[]): Omit<Violation, 'time'> {
  const message = messageOf(error)
  if (plugins.some((name) => message.startsWith(name))) return { invariant: 'plugin', message }
  const advice = plugins.length === 0 ? '' : `; check the ${plugins.join(' and the ')}`
  return { invariant: 'completion', message: message + advice }
}
