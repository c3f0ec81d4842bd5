import { randomInt } from 'node:crypto'
import { FreePorts, PROGRAM_PORTS } from '@ipfs-cluster/runtime/free-ports'

/**
 * Each process of the test runner has a range of its own, between the ports that the programs choose themselves and the
 * ephemeral ports. So nothing else takes a port before the program that it is meant for listens on it.
 */
const FIRST_PORT = PROGRAM_PORTS.last + 1
const RANGES = 20
const RANGE_SIZE = 500

// Every run numbers its workers from 1, so the parent's process ID spreads simultaneous runs over the ranges.
const range = process.ppid + Number(process.env['JEST_WORKER_ID'] ?? randomInt(RANGES))
const first = FIRST_PORT + (range % RANGES) * RANGE_SIZE
let turn = randomInt(RANGE_SIZE)

/**
 * Returns free ports of 127.0.0.1, different ones in each call. For programs that cannot report the port on which they
 * listen.
 */
export async function freePorts(count: number): Promise<number[]> {
  await using ports = new FreePorts({ next: () => first + (turn++ % RANGE_SIZE) })
  return await Promise.all(Array.from({ length: count }, () => ports.tcp()))
}
