import { join } from 'node:path'
import { Program, runProgram } from '../../e2e/harness/process.ts'

/** Path of a program that does only the unavoidable parts of some work, given the runtime and the format on disk. */
function floorProgram(name: string): string {
  return join(import.meta.dirname, `../programs/${name}.ts`)
}

/** Starts such a program, and waits until it listens. */
export async function startFloor(name: string, args: readonly string[]): Promise<{ program: Program; port: number }> {
  const program = new Program(process.execPath, [...process.execArgv, floorProgram(name), ...args])
  await program.waitFor(/listening at \d+\n/)
  return { program, port: Number(/at (\d+)/.exec(program.stdout)?.[1]) }
}

/** Runs such a program. Returns the seconds that it reports, and those of an empty Node program. */
export async function timeFloor(name: string, args: readonly string[]): Promise<number> {
  const { code, stdout, stderr } = await runProgram(process.execPath, [floorProgram(name), ...args])
  if (code !== 0) throw new Error(`${name} failed:\n${stderr}`)
  const start = performance.now()
  await runProgram(process.execPath, ['--eval', '0'])
  return Number(stdout) + (performance.now() - start) / 1000
}
