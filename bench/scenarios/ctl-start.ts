import { copyFileSync, readFileSync, realpathSync } from 'node:fs'
import { basename, join } from 'node:path'
import { rawCid } from '../../e2e/harness/cids.ts'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { startMockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import { Peer } from '../../e2e/harness/peer.ts'
import { runProgram } from '../../e2e/harness/process.ts'
import { cpuOfRuns } from '../lib/process-cost.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { median } from '../lib/statistics.ts'

/** Commands that cron jobs and shell loops run: the whole process, from its start to its end. */
export const ctlStart: Scenario = {
  name: 'ctl-start',
  async run(context) {
    const { bins, env } = context
    using directory = temporaryDirectory()
    const ipfs = await startMockIpfs()
    const peer = await Peer.init({ directory: directory.path, bins, ipfsPort: ipfs.port, ...(env && { env }) })
    await peer.start()
    try {
      const ctl = [
        freshCopy(join(bins, 'ipfs-cluster-ctl'), directory.path),
        '--host',
        `/ip4/127.0.0.1/tcp/${peer.restPort}`
      ]
      const cid = rawCid('ctl-start').toString()
      const published = [
        await cpuTime(context, 'ctl id', [...ctl, 'id']),
        await cpuTime(context, 'ctl pin add --no-status', [...ctl, 'pin', 'add', '--no-status', cid])
      ]
      if (context.isPublishedOnly) return published
      return [
        await wallTime(context, 'ctl --version', [...ctl, '--version']),
        await wallTime(context, 'ctl id', [...ctl, 'id']),
        ...published,
        await cpuTime(context, 'ctl pin ls CID', [...ctl, 'pin', 'ls', cid]),
        await cpuTime(context, 'ctl status CID', [...ctl, 'status', cid]),
        await cpuTime(context, 'service --version', [join(bins, 'ipfs-cluster-service'), '--version']),
        await cpuTime(context, 'follow --version', [join(bins, 'ipfs-cluster-follow'), '--version'])
      ]
    } finally {
      await peer.stop()
      await ipfs.stop()
    }
  }
}

/**
 * Copies an executable, so that programs that are compared are cached alike: a short command takes up to a quarter more
 * CPU time if the file was read from disk on demand. The shell script of ctl, used without Bun, runs in place.
 */
function freshCopy(program: string, directory: string): string {
  const file = realpathSync(program)
  if (readFileSync(file).subarray(0, 2).toString() === '#!') return program
  const copy = join(directory, `${basename(file)}.copy`)
  copyFileSync(file, copy)
  return copy
}

async function wallTime(context: ScenarioContext, name: string, command: readonly string[]): Promise<Figure> {
  const [program = '', ...args] = command
  const times: number[] = []
  for (let run = 0; run < runsOf(context); run++) {
    const start = performance.now()
    const outcome = await runProgram(program, args)
    times.push(performance.now() - start)
    if (outcome.code !== 0) throw new Error(`${name} failed:\n${outcome.stdout}${outcome.stderr}`)
  }
  return { name, value: median(times), unit: 'ms' }
}

async function cpuTime(context: ScenarioContext, name: string, command: readonly string[]): Promise<Figure> {
  const runs = runsOf(context)
  return { name: `CPU of ${name}`, value: ((await cpuOfRuns(command, runs)) * 1000) / runs, unit: 'ms' }
}

function runsOf({ scale }: ScenarioContext): number {
  return scale === 'small' ? 5 : 100
}
