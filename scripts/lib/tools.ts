/**
 * Tools that neither `npm start` nor `npm test` runs. Each has a lockfile in `scripts/tools`, and the commands that need
 * it install it there (docs/dev/decisions/0001-runtime.md#small-installs).
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { findUninstalled, install } from './install.mjs'
import { failWith, root } from './project.ts'

/** A directory of `scripts/tools`. */
export type Tool = 'browser' | 'bun' | 'compliance' | 'lerna' | 'site' | 'typedoc' | 'verified-fetch'

/** Absolute path of a tool's directory. */
export function toolDirectory(tool: Tool): string {
  return join(root, 'scripts/tools', tool)
}

/** True if the installed packages of a tool match its lockfile. */
export function isInstalled(tool: Tool): boolean {
  return findUninstalled(toolDirectory(tool)).length === 0
}

/** Installs a tool if necessary, and returns its directory. Exits with a message if that fails. */
export async function installTool(tool: Tool): Promise<string> {
  await install(toolDirectory(tool), { name: `scripts/tools/${tool}` }).catch(failWith)
  return toolDirectory(tool)
}

/** Path of Bun, if it is installed. An install script would link it into `.bin`, but install scripts are disabled. */
export function findBun(): string | undefined {
  if (!isInstalled('bun')) return undefined
  const platform = `${process.platform}-${process.arch.replace('arm64', 'aarch64')}`
  return ['', '-musl', '-baseline', '-musl-baseline']
    .map((variant) => join(toolDirectory('bun'), `node_modules/@oven/bun-${platform}${variant}/bin/bun`))
    .find((path) => existsSync(path))
}
