// Entry point of the npm scripts: runs `scripts/TASK.ts` on the sources of the packages, with the Node that npm has installed
// (docs/dev/decisions/0001-runtime.md). With `--install`, it first installs missing packages, as a fresh clone needs.
import { spawn } from 'node:child_process'
import { constants } from 'node:os'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { fileURLToPath } from 'node:url'
import { checkPlatform, fail, hasGlibc } from './lib/platform.mjs'

/** Tasks that need no development dependencies. */
const RUNTIME_TASKS = ['start', 'build', 'site']

const root = dirname(dirname(fileURLToPath(import.meta.url)))
const mayInstall = process.argv[2] === '--install'
const [task, ...args] = process.argv.slice(mayInstall ? 3 : 2)

if (task === undefined) fail('usage: node scripts/bootstrap.mjs [--install] TASK [ARGUMENT ...]')
checkPlatform()
// Loaded after the check, because an old Node cannot parse it.
import('./lib/install.mjs')
  .then(requireDependencies)
  .then(runTask)
  .catch((err) => fail(err.message))

async function requireDependencies({ findUninstalled, install }) {
  const dev = !RUNTIME_TASKS.includes(task)
  const name = dev ? 'all dependencies (about 750 MB)' : 'the runtime dependencies (about 450 MB)'
  if (mayInstall) await install(root, { name, dev })
  else if (findUninstalled(root, { dev }).length > 0)
    fail('Dependencies of this command are missing or out of date. Run npm ci, then run the command again.')
}

function runTask() {
  const node = hasGlibc() ? join(root, `node_modules/node-linux-${process.arch}/bin/node`) : process.execPath
  const child = spawn(node, ['--conditions=@ipfs-cluster/source', join(root, 'scripts', `${task}.ts`), ...args], {
    cwd: root,
    stdio: 'inherit',
    env: { INIT_CWD: process.cwd(), ...process.env }
  })
  // Ctrl-C signals the whole process group, `kill` only this process. Tasks ignore a signal that arrives twice at once.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal))
  child.on('error', (err) =>
    fail(`Cannot start Node: ${err.message}. Delete node_modules, then run the command again.`)
  )
  child.on('exit', (code, signal) => process.exit(code === null ? 128 + constants.signals[signal] : code))
}
