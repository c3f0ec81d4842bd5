/** Intercepts the file-system calls of a command that runs in this process. The calls of the peer are not affected. */
import { AsyncLocalStorage } from 'node:async_hooks'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { DatabaseSync, StatementSync } from 'node:sqlite'
import { afterAll, beforeAll } from '@jest/globals'

export interface Call {
  /** The function without `Sync`, such as `lstat`. It is `sqlite` for a statement, which makes native calls. */
  readonly name: string
  /** The arguments, which a hook may change. */
  readonly args: unknown[]
}

/** Runs before a call. @returns the code of an error to fail with, or `skip` to report success without any effect */
export type Hook = (call: Call) => string | undefined

type Method = (this: unknown, ...args: unknown[]) => unknown
type Style = 'sync' | 'callback' | 'promise'

/** Functions that make no system call of their own, or that only the runtime uses. */
const IGNORED = /^([A-Z_]|create|watch|unwatch|constructor|getAsyncId|readLines|readableWebStream)/

const hooks = new AsyncLocalStorage<Hook | undefined>()

/** Runs a command with a hook. The test file must have called {@link interpose}. */
export function withHook<T>(hook: Hook, command: () => Promise<T>): Promise<T> {
  return hooks.run(hook, command)
}

/** Wraps every function of `node:fs` for the tests of this file, so that a new call needs no change here. */
export function interpose(): void {
  const originals: [owner: Record<string, unknown>, key: string, original: Method][] = []
  function wrapAll(object: object, describe: (key: string) => [name: string, style: Style] | undefined): void {
    const owner = object as Record<string, unknown>
    for (const [key, { value, writable }] of Object.entries(Object.getOwnPropertyDescriptors(owner))) {
      const description = describe(key)
      if (typeof value !== 'function' || writable !== true || IGNORED.test(key) || description === undefined) continue
      originals.push([owner, key, value as Method])
      owner[key] = wrap(value as Method, ...description)
    }
  }
  beforeAll(async () => {
    await using handle = await fs.promises.open(import.meta.filename)
    // Node.js defines some functions at their first use.
    void [fs.opendir, fs.opendirSync]
    wrapAll(fs, (key) => (key.endsWith('Sync') ? [key.slice(0, -4), 'sync'] : [key, 'callback']))
    wrapAll(fs.promises, (key) => [key, 'promise'])
    wrapAll(Object.getPrototypeOf(handle) as object, (key) => [key, 'promise'])
    for (const { prototype } of [DatabaseSync, StatementSync])
      wrapAll(prototype, (key) => (['exec', 'all', 'get', 'run'].includes(key) ? ['sqlite', 'sync'] : undefined))
    syncBuiltinESMExports()
  })
  afterAll(() => {
    for (const [owner, key, original] of originals) owner[key] = original
    syncBuiltinESMExports()
  })
}

function wrap(original: Method, name: string, style: Style): Method {
  return new Proxy(original, {
    apply(_, receiver, args: unknown[]) {
      const hook = hooks.getStore()
      const code = hook && hooks.run(undefined, hook, { name, args })
      if (code === undefined) return original.apply(receiver, args)
      if (code === 'skip') return undefined
      // Linux releases a descriptor even if `close` fails.
      if (name === 'close') hooks.run(undefined, fs.closeSync, args[0] as number)
      if (name === 'exists') return false
      const { throwIfNoEntry, force } = (args[1] ?? {}) as { throwIfNoEntry?: boolean; force?: boolean }
      if (code === 'ENOENT' && style === 'sync' && (throwIfNoEntry === false || force === true)) return undefined
      const error = errorOf(name, code)
      if (style === 'sync') throw error
      if (style === 'promise') return Promise.reject(error)
      return process.nextTick(args.at(-1) as Method, error)
    }
  })
}

function errorOf(syscall: string, code: string): Error {
  if (syscall === 'sqlite') return Object.assign(new Error('disk I/O error'), { code: 'ERR_SQLITE_ERROR', errcode: 10 })
  return Object.assign(new Error(`${code}: injected fault, ${syscall}`), { code, syscall })
}
