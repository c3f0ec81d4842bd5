import { readdirSync, readFileSync } from 'node:fs'
import { constants, monitorEventLoopDelay, PerformanceObserver } from 'node:perf_hooks'
import type { GarbageCollection, Startable } from '@ipfs-cluster/runtime'
import type { CalculateMetric, Metrics } from '@libp2p/interface'
import { EVENT_LOOP_RESOLUTION, EVENT_LOOP_WINDOW } from './defaults.ts'

const { NODE_PERFORMANCE_GC_MAJOR, NODE_PERFORMANCE_GC_MINOR, NODE_PERFORMANCE_GC_INCREMENTAL } = constants

const GC_KINDS: ReadonlyMap<unknown, string> = new Map([
  [NODE_PERFORMANCE_GC_MAJOR, 'major'],
  [NODE_PERFORMANCE_GC_MINOR, 'minor'],
  [NODE_PERFORMANCE_GC_INCREMENTAL, 'incremental']
])

/** Go's limit for unlimited memory. */
const UNLIMITED = 2 ** 64

/**
 * Metrics of this process, with the names and meanings that client libraries for Prometheus share. Metrics that are
 * read from `/proc` exist on Linux only.
 */
export class ProcessMetrics implements Startable {
  readonly #delay = monitorEventLoopDelay({ resolution: EVENT_LOOP_RESOLUTION })
  #delaySince = performance.now()
  readonly #collections: PerformanceObserver

  constructor(metrics: Metrics) {
    const gauge = (name: string, calculate: CalculateMetric): void => metrics.registerMetric(name, { calculate })
    const counter = (name: string, calculate: CalculateMetric): void => metrics.registerCounter(name, { calculate })
    counter('process_cpu_seconds_total', () => {
      const { user, system } = process.cpuUsage()
      return (user + system) / 1e6
    })
    gauge('process_resident_memory_bytes', () => process.memoryUsage.rss())
    gauge('process_virtual_memory_bytes', () => 1024 * read('status', /^VmSize:\s+(\d+) kB/m))
    gauge('process_virtual_memory_max_bytes', () => read('limits', /^Max address space\s+(\w+)/m))
    gauge('process_open_fds', () => readdirSync('/proc/self/fd').length)
    gauge('process_max_fds', () => read('limits', /^Max open files\s+(\w+)/m))
    gauge('process_start_time_seconds', () => performance.timeOrigin / 1000)
    counter('process_network_receive_bytes_total', () => readTraffic('InOctets'))
    counter('process_network_transmit_bytes_total', () => readTraffic('OutOctets'))
    gauge('nodejs_heap_size_used_bytes', () => process.memoryUsage().heapUsed)
    gauge('nodejs_eventloop_lag_p99_seconds', () => this.#readDelay())
    const durations = metrics.registerHistogramGroup('nodejs_gc_duration_seconds')
    this.#collections = new PerformanceObserver((list) => {
      for (const { detail, duration } of list.getEntries() as GarbageCollection[]) {
        durations.observe({ [GC_KINDS.get(detail?.kind) ?? 'weakcb']: duration / 1000 })
      }
    })
  }

  start(): void {
    this.#delay.enable()
    this.#collections.observe({ entryTypes: ['gc'] })
  }

  stop(): void {
    this.#delay.disable()
    this.#collections.disconnect()
  }

  /**
   * Node measures the time between two timers, which includes their interval. A scrape does not reset the delays, since
   * a blocked event loop responds to a scrape only after it has timed out.
   */
  #readDelay(): number {
    const delay = this.#delay.percentile(99) / 1e9 - EVENT_LOOP_RESOLUTION / 1000
    const now = performance.now()
    if (now - this.#delaySince > EVENT_LOOP_WINDOW) {
      this.#delay.reset()
      this.#delaySince = now
    }
    return Math.max(0, delay)
  }
}

/** Reads a number from a file of this process. The kernel makes these files in memory, so reading does not block. */
function read(file: string, pattern: RegExp): number {
  const [, value] = pattern.exec(readFileSync(`/proc/self/${file}`, 'utf8')) ?? []
  return value === 'unlimited' ? UNLIMITED : Number(value)
}

/** Reads a counter of all IP packets. The line with the names precedes the line with the values. */
function readTraffic(name: string): number {
  const lines = readFileSync('/proc/self/net/netstat', 'utf8').split('\n')
  const [names = [], values = []] = lines.filter((line) => line.startsWith('IpExt:')).map((line) => line.split(' '))
  return Number(values[names.indexOf(name)])
}
