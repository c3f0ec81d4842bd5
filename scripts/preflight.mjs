// Runs before `npm run build`, which would otherwise fail with a syntax error or a missing module.
import { fileURLToPath } from 'node:url'
import { checkPlatform, fail } from './lib/platform.mjs'

checkPlatform()
void import('./lib/install.mjs').then(({ findUninstalled }) => {
  if (findUninstalled(fileURLToPath(new URL('..', import.meta.url)), { dev: false }).length === 0) return
  fail('Cannot build: dependencies are missing or out of date. Run npm ci, then run the command again.')
})
