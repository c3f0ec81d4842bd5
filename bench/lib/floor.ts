import { join } from 'node:path'
import type { MockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import { startMockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import { Program, runProgram } from '../../e2e/harness/process.ts'
import type { Figure } from './scenario.ts'

/** Path of a program that does only the unavoidable parts of some work, given the runtime and the format on disk. */
function floorProgram(name: string): string {
  return join(import.meta.dirname, `../programs/${name}.ts`)
}

/** Such a program that serves HTTP. */
export interface Floor {
  readonly pid: number
  readonly port: number
  /** Its own IPFS node, which costs nothing. */
  readonly ipfs: MockIpfs
}

/** Running floors, which end together. */
export class Floors implements AsyncDisposable {
  readonly #stack = new AsyncDisposableStack()

  /** Starts a program with the port of its IPFS node and these arguments, and waits until it listens. */
  async start(name: string, args: readonly (string | number)[]): Promise<Floor> {
    const ipfs = this.#stack.adopt(await startMockIpfs(), (node) => node.stop())
    const words = [...process.execArgv, floorProgram(name), ipfs.port, ...args].map(String)
    const program = new Program(process.execPath, words)
    this.#stack.defer(async () => void (await program.stop('SIGKILL')))
    await program.waitFor(/listening at \d+\n/)
    return { pid: program.pid, port: Number(/at (\d+)/.exec(program.stdout)?.[1]), ipfs }
  }

  /** Starts programs of `network-floor`, each connected to the earlier ones. The last one asks all others. */
  async startNetwork(size: number): Promise<Floor[]> {
    const started: Floor[] = []
    while (started.length < size) {
      const ports = started.map(({ port }) => port)
      started.push(await this.start('network-floor', ports))
    }
    return started
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync()
  }
}

/** The floor of a figure. */
export function floorOf({ name, value, unit }: Figure): Figure {
  return { name: `${name}, floor`, value, unit, floorOf: name }
}

/** Runs such a program. Returns the seconds that it reports, and those of an empty Node program. */
export async function timeFloor(name: string, args: readonly string[]): Promise<number> {
  const { code, stdout, stderr } = await runProgram(process.execPath, [floorProgram(name), ...args])
  if (code !== 0) throw new Error(`${name} failed:\n${stderr}`)
  const start = performance.now()
  await runProgram(process.execPath, ['--eval', '0'])
  return Number(stdout) + (performance.now() - start) / 1000
}
