/** Runs `npm start` in a temporary directory, which is removed after the tests of the importing file. */
import { afterAll } from '@jest/globals'
import { join } from 'node:path'
import { temporaryDirectory } from '../harness/directory.ts'
import type { Outcome } from '../harness/process.ts'
import { Program, runProgram } from '../harness/process.ts'
import { allEnded } from '../harness/processes.ts'

export const SCRIPT = ['--disable-warning=ExperimentalWarning', '--conditions=@ipfs-cluster/source', 'scripts/start.ts']
export const root = join(import.meta.dirname, '../..')
// The same cache for all runs.
export const env = { HOME: '/nowhere', NODE_COMPILE_CACHE: join(root, 'node_modules/.cache/node') }

export const directory = temporaryDirectory()
export const peer = join(directory.path, 'peer')

/** Milliseconds that a run is given to come to a point; it has up to eight processes. */
export const LIMIT = 120_000

const begun: Program[] = []
/** Ends what a failed test has left, which would make the next one fail. */
export const endRuns = async (): Promise<void> => {
  await Promise.all(begun.splice(0).map((run) => run.stop('SIGKILL')))
  await allEnded(peer)
}
afterAll(() => {
  directory[Symbol.dispose]()
})

export function begin(...args: string[]): Program {
  const run = new Program(process.execPath, [...SCRIPT, '--free-ports', '--directory', peer, ...args], {
    cwd: root,
    env
  })
  begun.push(run)
  return run
}

export async function start(...args: string[]): Promise<Outcome> {
  return await runProgram(process.execPath, [...SCRIPT, '--free-ports', '--directory', peer, ...args], {
    cwd: root,
    env
  })
}

/** Where the peers are, as told. */
export function placesOf({ stdout }: { stdout: string }): { rest: string; gateway: string }[] {
  const rows = stdout.matchAll(/^ {2}peer\d {2}(http\S+) {2}(http\S+)$/gm)
  return [...rows].map(([, rest = '', gateway = '']) => ({ rest, gateway }))
}

export function cidOf({ stdout }: { stdout: string }): string {
  return /CID\s+(\S+)/.exec(stdout)?.[1] ?? 'no CID'
}
