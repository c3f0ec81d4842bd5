// Runs tests with the real global object of the worker, which runtime.mjs requires. It seeds `Math.random` for each
// test file, and afterward undoes what the file and Jest have changed in the process.
import { AsyncLocalStorage } from 'node:async_hooks'
import { appendFileSync } from 'node:fs'
import { relative } from 'node:path'
import process from 'node:process'
import { ModernFakeTimers } from '@jest/fake-timers'
import { ModuleMocker } from 'jest-mock'
import { Random } from '../../packages/simulator/src/platform/random.ts'
import { startCpuMeter } from './cpu-meter.mjs'

/** @type {WeakRef<NodeJS.Timeout>[]} */
const timers = []

const { setTimeout } = globalThis
function recordedTimeout(...args) {
  const timer = setTimeout(...args)
  timers.push(new WeakRef(timer))
  return timer
}
// With its properties, one of which `util.promisify` reads.
globalThis.setTimeout = Object.defineProperties(recordedTimeout, Object.getOwnPropertyDescriptors(setTimeout))

const TIMER_FUNCTIONS = ['Timeout', 'Interval', 'Immediate'].flatMap((kind) => [`set${kind}`, `clear${kind}`])

/** The fake timers of the test file that has started the current asynchronous work. */
const owner = new AsyncLocalStorage()

/** Fake timers that apply only to the work of one test file, not to Node itself or to what earlier files left running. */
class FileTimers extends ModernFakeTimers {
  useFakeTimers(config = {}) {
    this.useRealTimers()
    const originals = TIMER_FUNCTIONS.map((name) => [name, globalThis[name]])
    super.useFakeTimers({ ...config, doNotFake: ['nextTick', 'queueMicrotask', ...(config.doNotFake ?? [])] })
    for (const [name, real] of originals) {
      if (globalThis[name] === real) continue
      globalThis[name] = new Proxy(globalThis[name], {
        apply: (fake, _receiver, args) => (owner.getStore() === this ? fake : real)(...args)
      })
    }
  }
}

/** For `--record`. Returns a function that appends the CPU time of a test file to the log that scripts/test.ts reads. */
function recordCpuTime(path) {
  const { IPFS_CLUSTER_TEST_CGROUP: cgroup, IPFS_CLUSTER_TEST_CPU_LOG: log } = process.env
  if (cgroup === undefined || log === undefined) return undefined
  const readMeter = startCpuMeter(cgroup)
  return () => appendFileSync(log, `${JSON.stringify([path, readMeter()])}\n`)
}

export default class {
  global = globalThis
  moduleMocker = new ModuleMocker(globalThis)
  fakeTimers = null
  #saved = { console, random: Math.random, exit: process.exit, env: { ...process.env } }
  #logCpuTime

  constructor({ projectConfig }, { testPath }) {
    const path = relative(projectConfig.rootDir, testPath)
    this.#logCpuTime = recordCpuTime(path)
    this.fakeTimersModern = new FileTimers({ config: projectConfig, global: globalThis })
    owner.enterWith(this.fakeTimersModern)
    const random = new Random(`${process.env.IPFS_CLUSTER_RUN_SEED} ${path}`)
    Math.random = () => random.uniform()
  }

  async setup() {}

  async teardown() {
    this.#logCpuTime?.()
    this.fakeTimersModern.dispose()
    // Libraries can leave timers running after a test, and Jest reports workers that do not exit within half a second.
    for (const timer of timers.splice(0)) timer.deref()?.unref()
    const { console, random, exit, env } = this.#saved
    globalThis.console = console
    Math.random = random
    process.exit = exit
    for (const name of Object.keys(process.env)) if (!(name in env)) delete process.env[name]
    Object.assign(process.env, env)
  }

  getVmContext() {
    return null
  }
}
