// Entry point of `npm start` and `npm test`, which must work in a fresh clone. It installs the packages that the command
// needs, then runs the command with the Node that is among them (docs/dev/decisions/0001-runtime.md).
import { spawn } from 'node:child_process'
import { constants } from 'node:os'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { fileURLToPath } from 'node:url'
import { checkPlatform, fail, hasGlibc } from './lib/platform.mjs'

const INSTALLS = {
  start: { name: 'the runtime dependencies (about 450 MB)', dev: false },
  test: { name: 'all dependencies (about 750 MB)', dev: true }
}

const root = dirname(dirname(fileURLToPath(import.meta.url)))
const [task, ...args] = process.argv.slice(2)

if (!Object.keys(INSTALLS).includes(task)) fail('usage: node scripts/bootstrap.mjs start|test [ARGUMENT ...]')
checkPlatform()
// Loaded after the check, because an old Node cannot parse it.
import('./lib/install.mjs')
  .then(({ install }) => install(root, INSTALLS[task]))
  .then(runTask)
  .catch((err) => fail(err.message))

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
