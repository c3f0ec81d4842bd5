/** The option `--record` of the test commands, which measures each file for the table of system tests. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { recordTimes } from './tiers.ts'
import type { Times } from './tiers.ts'

/** Collects the CPU times that scripts/jest/cpu-meter.mjs measures in the workers of one run of Jest. */
export class Recording implements Disposable {
  readonly #cgroup = join(ownCgroup(), `ipfs-cluster-test-${process.pid}`)
  readonly #log: string

  /**
   * @param directory - for a temporary file
   * @throws Error if this process cannot create a cgroup
   */
  constructor(directory: string) {
    this.#log = join(directory, 'cpu.jsonl')
    mkdirSync(this.#cgroup)
  }

  /** Environment variables for Jest. */
  get env(): Record<string, string> {
    return { IPFS_CLUSTER_TEST_CGROUP: this.#cgroup, IPFS_CLUSTER_TEST_CPU_LOG: this.#log }
  }

  /** @param wallTimes - seconds by path, of the files whose times are to be saved */
  save(wallTimes: Readonly<Record<string, number>>): void {
    if (!existsSync(this.#log)) return
    const lines = readFileSync(this.#log, 'utf8').trim().split('\n')
    const cpuTimes = new Map(lines.map((line) => JSON.parse(line) as [string, number]))
    const times = new Map<string, Times>()
    for (const [file, wall] of Object.entries(wallTimes)) {
      const cpu = cpuTimes.get(file)
      if (cpu === undefined) throw new Error(`The CPU time of ${file} was not measured, so no times were recorded.`)
      times.set(file, { wall, cpu })
    }
    recordTimes(times)
  }

  [Symbol.dispose](): void {
    const workers = readdirSync(this.#cgroup).filter((name) => /^\d+$/.test(name))
    for (const cgroup of [...workers.map((name) => join(this.#cgroup, name)), this.#cgroup]) {
      const isInUse = readFileSync(join(cgroup, 'cgroup.events'), 'utf8').includes('populated 1')
      if (isInUse) process.stderr.write(`A test has left a process running. See ${cgroup}/cgroup.procs.\n`)
      else rmdirSync(cgroup)
    }
  }
}

function ownCgroup(): string {
  const read = (name: string): string =>
    process.platform === 'linux' ? readFileSync(`/proc/self/${name}`, 'utf8') : ''
  const mountPoint = /^\S+ (\S+) cgroup2 /m.exec(read('mounts'))?.[1]
  const path = /^0::(.*)$/m.exec(read('cgroup'))?.[1]
  if (mountPoint === undefined || path === undefined || process.getuid?.() !== 0) {
    throw new Error('--record measures CPU time with a cgroup. Run it as root, on Linux with cgroup v2.')
  }
  return join(mountPoint, path)
}
