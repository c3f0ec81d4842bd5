// Measures the CPU time of a Jest worker with all its descendants. `getrusage` would miss every embedded IPFS node, because
// nothing waits for the child of a killed peer. A cgroup counts them all.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'

/**
 * Moves this process into a cgroup of its own.
 *
 * @param {string} parent - directory of a cgroup v2
 * @returns {() => number} function that returns the CPU seconds since this call
 */
export function startCpuMeter(parent) {
  const cgroup = join(parent, String(process.pid))
  mkdirSync(cgroup, { recursive: true })
  writeFileSync(join(cgroup, 'cgroup.procs'), String(process.pid))
  const read = () => Number(/^usage_usec (\d+)/m.exec(readFileSync(join(cgroup, 'cpu.stat'), 'utf8'))[1]) / 1e6
  const start = read()
  return () => read() - start
}
