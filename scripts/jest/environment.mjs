// Jest's Node environment, with two changes:
//
// - The global object is an ordinary one. In Jest's own context, each read of a global such as `Math` or `Uint8Array`
//   passes through a native interceptor and a proxy, which makes CPU-bound tests several times slower.
// - Timers that a test file leaves behind are cleared. A stopped libp2p host has some for up to ten seconds
//   (docs/upstream/gossipsub-heartbeat.md), and Jest reports workers that do not exit within half a second.
import { constants, createContext } from 'node:vm'
import { ModernFakeTimers } from '@jest/fake-timers'
import { TestEnvironment } from 'jest-environment-node'
import { ModuleMocker } from 'jest-mock'

/** Built-in classes that Jest takes from the outer context, so that `instanceof` accepts what Node's modules return. */
const OUTER_CLASSES = ['ArrayBuffer', 'Uint8Array']

export default class extends TestEnvironment {
  /** @type {WeakRef<NodeJS.Timeout>[]} */
  #timers = []

  constructor(config, context) {
    super(config, context)
    const global = copyOfGlobal(this.global)
    this.context = this.global = global
    this.moduleMocker = new ModuleMocker(global)
    this.fakeTimersModern = new ModernFakeTimers({ config: config.projectConfig, global })

    const { setTimeout } = global
    const recorded = (...args) => {
      const timer = setTimeout(...args)
      this.#timers.push(new WeakRef(timer))
      return timer
    }
    // Including the one that `util.promisify` reads.
    global.setTimeout = Object.defineProperties(recorded, Object.getOwnPropertyDescriptors(setTimeout))
  }

  async teardown() {
    for (const timer of this.#timers) clearTimeout(timer.deref())
    await super.teardown()
  }
}

/** Creates a context with its own built-ins, and all that Jest has added to the global object `source`. */
function copyOfGlobal(source) {
  const global = createContext(constants.DONT_CONTEXTIFY)
  for (const key of Reflect.ownKeys(source)) {
    // Reading the Web Storage globals prints a warning.
    const isAdded = !(key in global) && key !== 'localStorage' && key !== 'sessionStorage'
    if (isAdded || OUTER_CLASSES.includes(key)) global[key] = source[key]
  }
  global.global = global
  global.Error.stackTraceLimit = source.Error.stackTraceLimit
  return global
}
