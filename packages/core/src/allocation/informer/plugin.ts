import { callPlugin, pluginError } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, PluginInit } from '@ipfs-cluster/runtime'
import { checkReadings } from './check-readings.ts'
import { LOG_EVERY, MIN_PLUGIN_TTL } from './defaults.ts'
import type { DiskInformerComponents } from './disk.ts'
import type { Informer, Reading } from './interface.ts'
import type { PinqueueInformerComponents } from './pinqueue.ts'

/** Components for an informer plugin. */
export interface PluginInformerComponents extends DiskInformerComponents, PinqueueInformerComponents {
  log: Logger
}

/** A loaded plugin. */
export interface PluginInformerInit {
  plugin: Pick<PluginInit, 'part' | 'module'>
  /** Factory exported by the module. */
  make: (components: PluginInformerComponents) => unknown
  /**
   * Timeout for one reading in milliseconds.
   *
   * @default 5000
   */
  timeout?: number
}

/**
 * Wraps an informer plugin and validates its readings. Invalid ones are dropped, and logged occasionally.
 *
 * @throws ClusterError `ERR_PLUGIN` if the factory does not return an informer
 */
export function pluginInformer(init: PluginInformerInit): (components: PluginInformerComponents) => Informer {
  return (components) => new PluginInformer(makeInformer(init, components), components.log, init)
}

class PluginInformer implements Informer {
  readonly name: string
  readonly ttl: number
  readonly #informer: Informer
  readonly #log: Logger
  readonly #init: PluginInformerInit
  #isReading = false
  #faultyCount = 0

  constructor(informer: Informer, log: Logger, init: PluginInformerInit) {
    this.name = informer.name
    this.ttl = informer.ttl
    this.#informer = informer
    this.#log = log
    this.#init = init
  }

  async read({ signal }: AbortOptions = {}): Promise<Reading[]> {
    const { plugin, timeout } = this.#init
    if (this.#isReading) throw pluginError(plugin, 'the previous reading is still in progress')
    try {
      const answer = await callPlugin((limit) => this.#readOnce(limit), { signal, timeout })
      const { readings, faults } = checkReadings(answer)
      this.#logFaults(faults)
      return readings
    } catch (err) {
      signal?.throwIfAborted()
      throw pluginError(plugin, err)
    }
  }

  async #readOnce(signal: AbortSignal): Promise<unknown> {
    this.#isReading = true
    try {
      return await this.#informer.read({ signal })
    } finally {
      this.#isReading = false
    }
  }

  #logFaults(faults: readonly string[]): void {
    if (faults.length === 0) {
      this.#faultyCount = 0
      return
    }
    const isDue = this.#faultyCount % LOG_EVERY === 0
    this.#faultyCount++
    if (isDue) {
      this.#log.warn(`dropped invalid readings: ${pluginError(this.#init.plugin, faults.join('; ')).message}`)
    }
  }
}

function makeInformer({ plugin, make }: PluginInformerInit, components: PluginInformerComponents): Informer {
  let made: unknown
  try {
    made = make(components)
  } catch (err) {
    throw pluginError(plugin, err)
  }
  if (!isInformer(made)) {
    throw pluginError(
      plugin,
      `its factory must return an object with a "name", a "ttl" of at least ${MIN_PLUGIN_TTL} ms, and a "read" method`
    )
  }
  return made
}

function isInformer(value: unknown): value is Informer {
  if (typeof value !== 'object' || value === null) return false
  const { name, ttl, read } = value as Record<string, unknown>
  const isTime = typeof ttl === 'number' && Number.isFinite(ttl) && ttl >= MIN_PLUGIN_TTL
  return typeof name === 'string' && name !== '' && isTime && typeof read === 'function'
}
