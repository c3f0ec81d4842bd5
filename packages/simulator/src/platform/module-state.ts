/** All simulated peers share one copy of each module. This file isolates the module state that affects behavior. */
import { registerHooks } from 'node:module'
import type { Process } from './scheduler.ts'

/** Modules that are replaced, by the end of their URL. */
const STAND_INS = Object.entries({
  '/mortice/dist/src/index.js': import.meta.resolve('./private-locks.ts'),
  '/runtime/src/concurrency/time-slice.ts': import.meta.resolve('./time-slice.ts')
})

/** Top-level `let` variables that get a separate value in each process, by the end of the URL of their module. */
const PROCESS_LOCALS = Object.entries({
  '/@libp2p/gossipsub/dist/src/utils/buildRawMessage.js': ['seqnoCounter'],
  '/api/src/time.ts': ['lastSeconds', 'lastNanoseconds']
})

let currentProcess: () => Process

/** Isolates the state of the modules that are imported after this call. */
export function isolateModuleState(current: () => Process): void {
  currentProcess = current
  registerHooks({
    resolve(specifier, context, next) {
      const resolved = next(specifier, context)
      const [, url] = STAND_INS.find(([suffix]) => resolved.url.endsWith(suffix)) ?? []
      return url === undefined ? resolved : next(url, context)
    },
    load(url, context, next) {
      const loaded = next(url, context)
      const [, names] = PROCESS_LOCALS.find(([suffix]) => url.endsWith(suffix)) ?? []
      if (names === undefined) return loaded
      const source = names.reduce(withProcessLocal, Buffer.from(loaded.source as Uint8Array).toString())
      return { ...loaded, source: `import { processLocal } from ${JSON.stringify(import.meta.url)};${source}` }
    }
  })
}

/**
 * Returns an accessor for a variable of the current process. Only rewritten modules call this.
 *
 * @public
 */
export function processLocal<T>(initial: () => T): () => { value: T } {
  const variables = new WeakMap<Process, { value: T }>()
  return () => {
    const variable = variables.get(currentProcess()) ?? { value: initial() }
    variables.set(currentProcess(), variable)
    return variable
  }
}

function withProcessLocal(source: string, name: string): string {
  const declaration = new RegExp(`^let ${name} = (.+?);?$`, 'm')
  if (!declaration.test(source)) throw new Error(`the module no longer declares ${name}: update PROCESS_LOCALS`)
  return source
    .replace(declaration, `const ${name}Local = processLocal(() => $1);`)
    .replaceAll(new RegExp(`\\b${name}\\b`, 'g'), `${name}Local().value`)
}
