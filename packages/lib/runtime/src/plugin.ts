import { execFile } from 'node:child_process'
import process from 'node:process'
import { pathToFileURL } from 'node:url'
import { ClusterError } from '@ipfs-cluster/api'
import { messageOf } from './errors.ts'
import { abortable, withDeadline, withTimeout } from './concurrency/signals.ts'
import type { AbortOptions } from './startable.ts'

/** Milliseconds to load a plugin, and for each call. */
export const PLUGIN_TIMEOUT = 5000

/** A signal that never aborts, for callers that pass none. */
const NEVER = new AbortController().signal

/** A user-provided module that replaces a component. */
export interface PluginInit {
  /** The replaced component, and the name of the module's export: `allocator`, `informer`. */
  part: string
  /** The module as named in the configuration. */
  module: string
  /** Absolute path of the module. */
  path: string
  /** Passed to the module unchanged. */
  options: unknown
}

/** A failure of a plugin, with its name. */
export function pluginError({ part, module }: Pick<PluginInit, 'part' | 'module'>, reason: unknown): ClusterError {
  return new ClusterError('ERR_PLUGIN', `${part} plugin ${module}: ${messageOf(reason)}`, { cause: reason })
}

/**
 * Loads a plugin and passes its options: the module exports a function with the name of the component, which returns a
 * factory, `part(options) => (components) => part`.
 *
 * @returns the factory; its result is not checked
 * @throws ClusterError `ERR_PLUGIN` if the module cannot be loaded in time, or does not export such a function
 */
export async function loadPlugin(init: PluginInit): Promise<(components: unknown) => unknown> {
  const { part, path, options } = init
  try {
    const loading = import(pathToFileURL(path).href) as Promise<Record<string, unknown>>
    const exports = await abortable(loading, { signal: withTimeout(PLUGIN_TIMEOUT) })
    const make = exports[part]
    if (!isFunction(make)) {
      throw new TypeError(`the module must export a function "${part}"; it exports: ${listed(exports)}`)
    }
    const factory = make(options)
    if (!isFunction(factory)) {
      throw new TypeError(`"${part}" must be a factory of the form (options) => (components) => instance`)
    }
    return factory
  } catch (err) {
    const line = err instanceof Error && err.name === 'SyntaxError' ? await lineOfSyntaxError(path) : undefined
    throw pluginError(init, line === undefined ? err : new Error(`line ${line}: ${messageOf(err)}`, { cause: err }))
  }
}

/**
 * V8 reports the line of a syntax error only on stderr, so another process parses the module.
 *
 * @returns undefined if the module itself can be parsed: the error is in one of its imports
 */
async function lineOfSyntaxError(path: string): Promise<number | undefined> {
  const output = await new Promise<string>((resolve) => {
    const options = { timeout: PLUGIN_TIMEOUT }
    execFile(process.execPath, ['--check', path], options, (_err, _stdout, stderr) => resolve(stderr))
  })
  const [, line] = /^.*:(\d+)\n/.exec(output) ?? []
  return line === undefined ? undefined : Number(line)
}

/** Options of a plugin call. */
export interface PluginCallOptions extends AbortOptions {
  /**
   * Timeout of the call in milliseconds.
   *
   * @default 5000
   */
  timeout?: number | undefined
}

/**
 * Calls a plugin, which may throw or hang.
 *
 * @param call - receives a signal that aborts at the timeout, or with the caller's signal
 * @throws the error of the plugin, the reason of the caller's signal, or an Error at the timeout
 */
export async function callPlugin<T>(
  call: (signal: AbortSignal) => T | Promise<T>,
  { signal = NEVER, timeout = PLUGIN_TIMEOUT }: PluginCallOptions = {}
): Promise<T> {
  return withDeadline(timeout, signal, async (limit) => {
    try {
      // The async wrapper turns a synchronous exception into a rejection.
      return await abortable((async (): Promise<T> => call(limit))(), { signal: limit })
    } catch (err) {
      throw limit.aborted && !signal.aborted ? new Error(`no response within ${timeout / 1000} s`, { cause: err }) : err
    }
  })
}

function listed(exports: Record<string, unknown>): string {
  return Object.entries(exports)
    .map(([name, value]) => `${name} (${typeof value})`)
    .join(', ')
}

function isFunction(value: unknown): value is (argument: unknown) => unknown {
  return typeof value === 'function'
}
