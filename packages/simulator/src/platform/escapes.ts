import { createHook } from 'node:async_hooks'
import childProcess from 'node:child_process'
import fs from 'node:fs'
import { registerHooks } from 'node:module'

/** Asynchronous resources that finish within an event. OpenSSL creates jobs even for synchronous calls. */
const DETERMINISTIC = new Set([
  'PROMISE',
  'Immediate',
  'TickObject',
  'Microtask',
  'SIGNREQUEST',
  'DERIVEBITSREQUEST',
  'STREAM_END_OF_STREAM'
])

/**
 * Reports every use of real I/O or real time in this thread. Either would make a run irreproducible.
 *
 * @param isRunning - while it returns true, synchronous I/O throws. A thread that blocks in it cannot be terminated.
 */
export function watchEscapes(onEscape: (operation: string) => void, isRunning: () => boolean): void {
  const hook = {
    init: (_id: number, type: string) => void (DETERMINISTIC.has(type) || onEscape(`an asynchronous ${type} resource`)),
    trackPromises: false
  }
  createHook(hook).enable()

  const watch = (module: object, name: string): void => {
    const proxy = new Proxy(Reflect.get(module, name) as () => unknown, {
      apply: (target, receiver, args): unknown => {
        onEscape(`${name}(${typeof args[0] === 'string' ? args[0] : ''})`)
        if (name.endsWith('Sync') && isRunning()) throw new Error(`${name} is not available in a simulation`)
        return Reflect.apply(target, receiver, args)
      }
    })
    Reflect.set(module, name, proxy)
  }

  // These functions of `crypto.subtle` run on the thread pool, but their asynchronous resources are indistinguishable
  // from synchronous calls.
  for (const name of ['sign', 'verify', 'deriveBits', 'deriveKey']) watch(crypto.subtle, name)

  // Synchronous calls create no resource.
  for (const module of [fs, childProcess] as Record<string, unknown>[]) {
    for (const [name, real] of Object.entries(module)) {
      // Node.js resolves the path for each dynamic import, even if the module is loaded.
      if (name.endsWith('Sync') && name !== 'realpathSync' && typeof real === 'function') watch(module, name)
    }
  }

  registerHooks({
    load(url, context, next) {
      onEscape(`the import of ${url}`)
      return next(url, context)
    }
  })
}
