/**
 * `npm run lerna -- COMMAND`: installs lerna from its own lockfile, and runs it. Only releases need
 * lerna, so it is not among the dependencies of the workspace (docs/dev/decisions/0001-runtime.md#small-installs).
 */
import { join } from 'node:path'
import { installTool } from './lib/tools.ts'
import { runNode } from './lib/project.ts'

const directory = await installTool('lerna')
process.exitCode = await runNode([join(directory, 'node_modules/.bin/lerna'), ...process.argv.slice(2)], {
  ...process.env,
  // lerna lets npm update package-lock.json, which must not name a registry.
  npm_config_omit_lockfile_registry_resolved: 'true'
})
