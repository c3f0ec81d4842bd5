import { readFile } from 'node:fs/promises'
import { plainLine } from './logging/limited-logger.ts'

/** Describes a process of this machine: `process 812 (node bin/ipfs-cluster-service daemon)`. */
export async function processName(pid: string): Promise<string> {
  const command = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')
  return `process ${pid} (${plainLine(command.replaceAll('\0', ' ')).trim()})`
}
