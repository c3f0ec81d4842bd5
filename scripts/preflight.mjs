// Loaded before the npm scripts that install nothing. Without it, they would fail with a stack trace before `npm ci`.
import process from 'node:process'
import { fileURLToPath } from 'node:url'
import { findUninstalled } from './lib/install.mjs'
import { checkPlatform, fail } from './lib/platform.mjs'

checkPlatform()
// These also work with what `npm start` has installed.
const dev = !['build', 'site'].includes(process.env.npm_lifecycle_event)
if (findUninstalled(fileURLToPath(new URL('..', import.meta.url)), { dev }).length > 0) {
  fail('Dependencies of this command are missing or out of date. Run npm ci, then run the command again.')
}
