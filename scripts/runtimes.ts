/**
 * `npm run runtimes`: fails if the bundled Node.js or Bun has a newer patch or minor version, as a release does.
 *
 * `npm run runtimes -- --update`: pins the newest versions in all files that name them.
 */
import { parseArgs } from 'node:util'
import { npm } from './lib/npm.ts'
import { failWith, root } from './lib/project.ts'
import { pinRuntime } from './lib/release/runtime-pins.ts'
import { checkRuntimes, newestInstallable, RUNTIMES } from './lib/release/runtimes.ts'
import { toolDirectory } from './lib/tools.ts'

const print = (line: string): void => void process.stdout.write(`${line}\n`)

function check(): void {
  const waived = checkRuntimes()
  print(waived.length === 0 ? 'Node.js and Bun are current.' : waived.join('\n'))
}

function update(): void {
  for (const runtime of RUNTIMES) {
    const { name, version } = runtime
    const next = newestInstallable(runtime)
    if (next === version) {
      print(`${name} ${version} is the newest version for all platforms.`)
      continue
    }
    pinRuntime(root, runtime, next)
    const prefix = name === 'Bun' ? toolDirectory('bun') : root
    const flags = ['--package-lock-only', '--ignore-scripts', '--prefer-online', '--omit-lockfile-registry-resolved']
    npm(['install', `--prefix=${prefix}`, ...flags])
    print(`Updated ${name} from ${version} to ${next}. Read its changelog, then run npm test.`)
    if (name === 'Bun') print(`Compare scripts/notices/oven-bun-${next}.txt with LICENSE.md in the repository of Bun.`)
  }
}

try {
  const { values } = parseArgs({ options: { update: { type: 'boolean', default: false } } })
  if (values.update) update()
  else check()
} catch (err) {
  failWith(err)
}
