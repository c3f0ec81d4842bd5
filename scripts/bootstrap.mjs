// Entry point of every npm script. Runs on Node 18 or later, without dependencies: installs those of the lockfile, then
// runs the script with the Node that is among them (docs/decisions/0001-runtime.md). Node 12 must be able to load this
// file, to report that it is too old: avoid `??`, `?.` and named imports of newer functions.
import { spawn, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import fs from 'node:fs'
import { constants } from 'node:os'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { fileURLToPath } from 'node:url'

const root = dirname(dirname(fileURLToPath(import.meta.url)))
const marker = join(root, 'node_modules', '.ipfs-cluster-lock')
const [task, ...args] = process.argv.slice(2)

if (task === undefined || !/^[a-z-]+$/.test(task) || !fs.existsSync(join(root, 'scripts', `${task}.ts`))) {
  fail(`unknown task '${task || ''}'. Run it through npm: npm start, npm test, npm run build`)
}

/** npm settings of the caller that would make `npm ci` skip packages or install them elsewhere. */
const INSTALL_SETTINGS =
  /^npm_config_(omit|include|only|production|optional|dry_run|global|workspaces?|prefix|package_lock_only)$/i

// On other platforms, `npm ci` installs no Node. Check before the download.
requireNode(process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch) ? '18.0' : '22.19')
process.on('exit', restoreOwner)
install()
const child = spawn(
  findNode(),
  [
    '--disable-warning=ExperimentalWarning',
    '--conditions=@ipfs-cluster/source',
    join(root, 'scripts', `${task}.ts`),
    ...args
  ],
  {
    cwd: root,
    stdio: 'inherit',
    env: {
      // Compiled code of scripts and tools: half of the CPU time that a script takes to start.
      NODE_COMPILE_CACHE: join(root, 'node_modules', '.cache', 'node'),
      ...process.env,
      INIT_CWD: process.env.INIT_CWD || process.cwd()
    }
  }
)
// Ctrl-C signals the whole process group, `kill` only this process. Tasks ignore a signal that arrives twice at once.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal))
child.on('error', (err) => fail(err.message))
child.on('exit', (code, signal) => process.exit(code === null ? 128 + constants.signals[signal] : code))

/** After a run with sudo, gives the files that root has created to the owner of the checkout, who could not rebuild them. */
function restoreOwner() {
  const { uid, gid } = fs.statSync(root)
  if (process.platform !== 'linux' || process.getuid() !== 0 || process.env.SUDO_UID !== String(uid)) return
  spawnSync('chown', ['--recursive', '--no-dereference', '--from=0', `${uid}:${gid}`, root], { stdio: 'inherit' })
}

/** Installs the packages of the lockfile, unless this was done already for the same lockfile. */
function install() {
  const lock = createHash('sha256')
    .update(fs.readFileSync(join(root, 'package-lock.json')))
    .digest('hex')
  if (fs.existsSync(marker) && fs.readFileSync(marker, 'utf8') === lock) return
  process.stderr.write('Installing dependencies with npm ci (about 900 MB, 1 to 2 minutes) ...\n')
  const npm = process.env.npm_execpath
  const [command, prefix] = npm !== undefined && /\.c?js$/.test(npm) ? [process.execPath, [npm]] : ['npm', []]
  // Flags override the configuration of the caller: NODE_ENV=production or omit=optional would skip needed packages.
  const result = spawnSync(
    command,
    [
      ...prefix,
      'ci',
      '--include=dev',
      '--include=optional',
      '--ignore-scripts',
      '--no-audit',
      '--no-fund',
      '--no-update-notifier',
      '--loglevel=error'
    ],
    {
      cwd: root,
      stdio: ['ignore', 2, 2],
      env: Object.fromEntries(Object.entries(process.env).filter(([name]) => !INSTALL_SETTINGS.test(name)))
    }
  )
  if (result.status !== 0) {
    fs.rmSync(marker, { force: true })
    fail(
      'npm ci failed. Check that the npm registry is reachable and the disk has 2 GB free, then run the command again'
    )
  }
  fs.mkdirSync(dirname(marker), { recursive: true })
  fs.writeFileSync(marker, lock)
}

/** @returns {string} path of the installed Node, or of this one if that cannot run here and this is new enough */
function findNode() {
  for (const arch of ['x64', 'arm64']) {
    const path = join(root, 'node_modules', `node-linux-${arch}`, 'bin', 'node')
    if (!fs.existsSync(path) || process.platform !== 'linux' || process.arch !== arch) continue
    // npm also installs it on Alpine, where it does not run, since it needs glibc.
    if (spawnSync(path, ['--version']).status === 0) return path
  }
  requireNode('22.19')
  return process.execPath
}

/** Exits if this Node is older than `minimum`, a version of the form MAJOR.MINOR. */
function requireNode(minimum) {
  const [major, minor] = process.versions.node.split('.').map(Number)
  const [minMajor, minMinor] = minimum.split('.').map(Number)
  if (major > minMajor || (major === minMajor && minor >= minMinor)) return
  fail(
    `Node ${process.versions.node} is not supported: this platform needs Node ${minimum} or newer.\n` +
      'Install Node 24 from https://nodejs.org/en/download, or with nvm: nvm install 24'
  )
}

/** @returns {never} */
function fail(message) {
  process.stderr.write(`${message}\n`)
  process.exit(1)
}
