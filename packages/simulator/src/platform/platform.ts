import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import net from 'node:net'
import os from 'node:os'
import { installClock } from './clock.ts'
import { watchEscapes } from './escapes.ts'
import { isolateModuleState } from './module-state.ts'
import { cacheSignatures, installRandomness } from './randomness.ts'
import { Scheduler } from './scheduler.ts'
import type { Process } from './scheduler.ts'

const FILE_CALLS = ['open', 'readFile', 'stat', 'readdir', 'mkdir', 'rename', 'rm', 'rmdir'] as const
const NETWORK_CALLS = ['connect', 'createServer'] as const

type Calls<Name extends string> = Record<Name, (...args: never[]) => unknown>

/** The operating system of a process. */
export interface System {
  /** Replaces functions of `node:fs/promises` and `node:fs`. */
  readonly files: Calls<(typeof FILE_CALLS)[number] | 'createReadStream'>
  /** Replaces functions of `node:net`. */
  readonly network: Calls<(typeof NETWORK_CALLS)[number]>
}

const systems = new WeakMap<Process, System>()

/** Gives a process its files and network. */
export function attachSystem(process: Process, system: System): void {
  systems.set(process, system)
}

/** Listeners of a run. */
export interface PlatformListeners {
  /** Called if simulated code uses real I/O. */
  onEscape(operation: string): void
  /** Called for an uncaught exception or an unhandled rejection, which would end a real process. */
  onCrash(error: unknown): void
  /** Called after every few hundred events. */
  onProgress(): void
}

/**
 * Replaces time, randomness, TCP and files below all code of this thread. This cannot be undone, so create one platform
 * in a worker, before you import the simulated code.
 */
export class Platform {
  /** Between runs, timers go to a scheduler that is not running. */
  #scheduler = new Scheduler(0)
  #listeners: PlatformListeners | undefined

  constructor() {
    installClock(() => this.#scheduler)
    installRandomness(() => this.#scheduler.current.random)
    cacheSignatures()
    this.#redirect(fs.promises, FILE_CALLS, ({ files }) => files)
    this.#redirect(fs, ['createReadStream'], ({ files }) => files)
    this.#redirect(net, NETWORK_CALLS, ({ network }) => network)
    Object.assign(os, { networkInterfaces: () => ({}), totalmem: () => 8 * 1024 ** 3 })
    watchEscapes(
      (operation) => this.#listeners?.onEscape(operation),
      () => this.#listeners !== undefined
    )
    syncBuiltinESMExports()
    isolateModuleState(() => this.#scheduler.current)
  }

  /** Runs the events of a scheduler until it stops. Calls must not overlap. */
  async run(scheduler: Scheduler, listeners: PlatformListeners): Promise<void> {
    const onCrash = (error: unknown): void => listeners.onCrash(error)
    process.on('uncaughtException', onCrash).on('unhandledRejection', onCrash)
    this.#scheduler = scheduler
    this.#listeners = listeners
    await scheduler.run(() => listeners.onProgress())
    this.#listeners = undefined
    this.#scheduler = new Scheduler(0)
    process.off('uncaughtException', onCrash).off('unhandledRejection', onCrash)
  }

  #redirect<Name extends string>(
    module: Calls<NoInfer<Name>>,
    names: readonly Name[],
    select: (system: System) => Calls<NoInfer<Name>>
  ): void {
    for (const name of names) {
      const real = module[name]
      module[name] = (...args) => {
        const system = systems.get(this.#scheduler.current)
        return system === undefined ? real(...args) : select(system)[name](...args)
      }
    }
  }
}
