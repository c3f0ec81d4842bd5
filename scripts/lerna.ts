/**
 * `npm run lerna -- COMMAND`: installs lerna from its own lockfile into `.tools/lerna`, and runs it. Only releases need
 * lerna, so it is not among the dependencies of the workspace (docs/decisions/0002-small-install.md).
 */
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { npm } from './lib/npm.ts'
import { root, runNode } from './lib/project.ts'

const directory = join(root, '.tools/lerna')
cpSync(join(import.meta.dirname, 'lerna'), directory, { recursive: true })
process.stderr.write('Installing lerna (npm ci) ...\n')
npm(['ci', `--prefix=${directory}`, '--include=dev', '--include=optional', '--ignore-scripts'])
process.exitCode = await runNode([join(directory, 'node_modules/.bin/lerna'), ...process.argv.slice(2)], {
  ...process.env,
  // lerna lets npm update package-lock.json, which must not name a registry.
  npm_config_omit_lockfile_registry_resolved: 'true'
})
