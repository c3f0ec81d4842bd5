// Installs the packages of a lockfile. Plain JavaScript without dependencies, because scripts/bootstrap.mjs runs it on
// the system's Node. install.d.mts documents the exports.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
// oxlint-disable-next-line eslint-js/no-restricted-syntax -- The packages are not installed yet.
import { existsSync, readFileSync, rmSync, statfsSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { hasGlibc } from './platform.mjs'

/** npm's list of the installed packages. npm writes it last, so an interrupted install has none. */
const INVENTORY = 'node_modules/.package-lock.json'

/** npm settings of the caller that would make `npm ci` skip packages or install them elsewhere. */
const INSTALL_SETTINGS =
  /^npm_config_(omit|include|only|production|optional|dry_run|global|workspaces?|prefix|package_lock_only)$/i

const DISK_FULL = /ENOSPC|EDQUOT/

const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP']

/** Bytes. npm drops an optional package that does not fit without an error, and the largest is about this size. */
const LOW_DISK_SPACE = 200 * 2 ** 20

export function findUninstalled(directory, { dev = true } = {}) {
  const installed = readInventory(directory)
  const { packages } = JSON.parse(readFileSync(join(directory, 'package-lock.json'), 'utf8'))
  const isInstalled = (path) =>
    path in installed && installed[path].version === packages[path].version && existsSync(join(directory, path))
  return Object.keys(packages).filter(
    (path) => path.includes('node_modules/') && isRequired(packages[path], dev) && !isInstalled(path)
  )
}

export async function install(directory, { name, dev = true }) {
  if (findUninstalled(directory, { dev }).length === 0) return
  process.stderr.write(`Installing ${name} with npm ci ...\n`)
  rmSync(join(directory, INVENTORY), { force: true })
  const problem = diagnose(directory, dev, await npmCi(directory, dev))
  if (problem === undefined) return
  // Files may be truncated, including the Node that npm would start for the next attempt.
  rmSync(join(directory, 'node_modules'), { recursive: true, force: true, maxRetries: 3 })
  throw new Error(`Cannot install ${name}: ${problem}`)
}

export function npmCommand(args) {
  const script = process.env.npm_execpath ?? ''
  return script.endsWith('npm-cli.js') ? [process.execPath, [script, ...args]] : ['npm', args]
}

function readInventory(directory) {
  try {
    return JSON.parse(readFileSync(join(directory, INVENTORY), 'utf8')).packages
  } catch {
    return {}
  }
}

/** Of the optional packages, this requires the executables for this platform, such as those of Node and esbuild. */
function isRequired(locked, dev) {
  if (!dev && (locked.dev || locked.devOptional)) return false
  if (!locked.optional) return true
  // npm may have skipped it for the version of the system's Node.
  if (locked.dev && locked.engines) return false
  if (locked.libc && !locked.libc.includes(hasGlibc() ? 'glibc' : 'musl')) return false
  return [locked.os].flat().includes(process.platform) && [locked.cpu].flat().includes(process.arch)
}

async function npmCi(directory, dev) {
  // Flags override the configuration of the caller, such as NODE_ENV=production.
  const flags = [dev ? '--include=dev' : '--omit=dev', '--include=optional', '--ignore-scripts', '--prefer-offline']
  const child = spawn(...npmCommand(['ci', ...flags, '--no-audit', '--no-fund', '--no-color', '--loglevel=warn']), {
    cwd: directory,
    stdio: ['ignore', 'ignore', 'pipe'],
    env: Object.fromEntries(Object.entries(process.env).filter(([name]) => !INSTALL_SETTINGS.test(name)))
  })
  // On other signals, npm first finishes its downloads.
  const stop = () => child.kill('SIGKILL')
  let log = ''
  child.stderr.setEncoding('utf8').on('data', (text) => {
    log += text
    if (DISK_FULL.test(text)) stop()
  })
  for (const signal of STOP_SIGNALS) process.on(signal, stop)
  try {
    const [status] = await once(child, 'close')
    return { status, log }
  } finally {
    for (const signal of STOP_SIGNALS) process.off(signal, stop)
  }
}

/** Returns the cause of a failed install with the next step, or undefined if the install is complete. */
function diagnose(directory, dev, { status, log }) {
  const [missing] = findUninstalled(directory, { dev })
  const { bavail, frsize } = statfsSync(directory)
  // npm reports a file that it could not write as a warning, and can still exit with 0.
  if (DISK_FULL.test(log) || (status === 0 && missing !== undefined && bavail * frsize < LOW_DISK_SPACE)) {
    return `the disk is full. Free 1.5 GB for ${directory} and the npm cache, then run the command again.`
  }
  if (status === null) return 'the install was interrupted. Run the command again.'
  const errors = log.split('\n').filter((line) => /^npm (error|ERR!)|TAR_ENTRY_ERROR/.test(line))
  if (status !== 0 || errors.length > 0) {
    return `npm ci failed.\n${errors.slice(0, 20).join('\n')}\nFix this error, then run the command again.`
  }
  if (missing === undefined) return undefined
  return `npm did not download ${missing}. Check that the npm registry is reachable, then run the command again.`
}
