// For `node --import`: appends each `import()` that runs to the file in `IMPORT_LOG`. It changes no code.
import { appendFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import process from 'node:process'
import { getCallSites } from 'node:util'

registerHooks({
  resolve(specifier, context, next) {
    const resolved = next(specifier, context)
    // The importing module is on the stack only for a dynamic import.
    const site = getCallSites(30).find(({ scriptName }) => scriptName === context.parentURL)
    if (site) appendFileSync(process.env.IMPORT_LOG, `${JSON.stringify({ ...site, specifier })}\n`)
    return resolved
  }
})
