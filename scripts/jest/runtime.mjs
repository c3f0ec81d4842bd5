// Loads tests with Node's own module loader, as the programs load their code (docs/dev/decisions/0046-test-suites.md).
//
// Jest's loader compiles up to 2,000 modules again for each test file. Here, a worker loads the libraries and the
// sources once. Test files and their helpers are still loaded for each file: a query makes their URLs unique.
import { readFileSync } from 'node:fs'
import { createRequire, registerHooks } from 'node:module'
import process from 'node:process'
import { pathToFileURL } from 'node:url'
import Runtime from 'jest-runtime'

const require = createRequire(import.meta.url)
const ROOT = new URL('../../', import.meta.url).href
const SOURCE_CONDITION = '@ipfs-cluster/source'

/** Packages that tests get from a file of this directory. */
const REPLACEMENTS = new Map([
  ['@jest/globals', import.meta.resolve('./globals.mjs')],
  ['aegir/chai', import.meta.resolve('./aegir-chai.mjs')],
  ['fast-check', import.meta.resolve('./fast-check.mjs')]
])

let fileNumber = 0
let sharesSources = true

registerHooks({
  resolve(specifier, context, nextResolve) {
    const replacement = REPLACEMENTS.get(specifier)
    const isReplaced = replacement !== undefined && !context.parentURL.startsWith(replacement)
    const conditions = [SOURCE_CONDITION, ...context.conditions]
    const resolved = nextResolve(isReplaced ? replacement : specifier, { ...context, conditions })
    const query = /\?test=\d+$/.exec(context.parentURL)?.[0]
    return query === undefined || isShared(resolved.url) ? resolved : { ...resolved, url: resolved.url + query }
  }
})
// For child processes that inherit the options of Node, such as the embedded IPFS node.
process.execArgv.push(`--conditions=${SOURCE_CONDITION}`)

function isShared(url) {
  if (!url.startsWith(ROOT) || url.includes('/node_modules/')) return true
  return sharesSources && /^packages\/.*\/(src|proto)\//.test(url.slice(ROOT.length))
}

export default class extends Runtime {
  #measuresCoverage = false

  /** Loads jest-circus. It keeps the state of a test file in this module and in globals, so those are discarded first. */
  requireInternalModule(path) {
    for (const key of Object.getOwnPropertySymbols(globalThis)) {
      if (['EVENT_HANDLERS', 'JEST_STATE_SYMBOL'].includes(key.description)) delete globalThis[key]
    }
    delete require.cache[path]
    return require(path)
  }

  /** Jest would redirect `process.getBuiltinModule` to its own loader. */
  installGetBuiltinModule() {}

  async collectV8Coverage() {
    this.#measuresCoverage = true
    await super.collectV8Coverage()
  }

  unstable_shouldLoadAsEsm() {
    return true
  }

  async unstable_importModule(path) {
    // V8 measures only modules that load after it has started. A module that waits for a fake timer would wait forever.
    sharesSources = !this.#measuresCoverage && !readFileSync(path, 'utf8').includes('useFakeTimers')
    globalThis[Symbol.for('@jest/globals')] = this.requireModuleOrMock(path, '@jest/globals')
    fileNumber++
    await import(`${pathToFileURL(path).href}?test=${fileNumber}`)
  }
}
