/**
 * Import this module before `pinning-service-compliance`. The suite then reads the specification from the file in
 * `SPEC_FILE` instead of downloading it, and writes its reports to the working directory. It has no options for either.
 */
import { readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import util from 'node:util'

// The schema validation of the suite calls these functions, which Node.js 23 removed.
Object.assign(util, {
  isObject: (value: unknown) => typeof value === 'object' && value !== null,
  isNumber: (value: unknown) => typeof value === 'number',
  isFunction: (value: unknown) => typeof value === 'function',
  isUndefined: (value: unknown) => value === undefined
})

registerHooks({
  load(url, context, next) {
    if (!url.endsWith('/pinning-service-compliance/dist/src/utils/constants.js')) return next(url, context)
    const source = readFileSync(new URL(url), 'utf8')
      .replace(/(?<=const specLocation = ).*/, 'process.env.SPEC_FILE;')
      .replace(/(?<=const docsDir = ).*/, 'process.cwd();')
    return { ...next(url, context), source }
  }
})
