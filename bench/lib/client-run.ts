import { join } from 'node:path'
import { runProgram } from '../../e2e/harness/process.ts'

export interface ClientRun {
  readonly stdout: string
  readonly seconds: number
  /** Of its memory, in MiB. */
  readonly peak: number
}

/** Runs a program with a home directory, which also has the repository of restic. Needs GNU time. @throws Error if it fails */
export async function runClient(
  home: string,
  program: string,
  words: readonly string[],
  variables: Record<string, string> = {}
): Promise<ClientRun> {
  const env = { HOME: home, RESTIC_PASSWORD: 'bench', RESTIC_REPOSITORY: join(home, 'restic'), ...variables }
  const start = performance.now()
  const { code, stdout, stderr } = await runProgram('/usr/bin/time', ['-f', '%M', program, ...words], { env })
  if (code !== 0) throw new Error(`${program} exited with ${code}: ${stdout}${stderr}`)
  return { stdout, seconds: (performance.now() - start) / 1000, peak: Number(stderr.trim().split('\n').at(-1)) / 1024 }
}

export async function hasRestic(): Promise<boolean> {
  return (await runProgram('sh', ['-c', 'command -v restic'])).code === 0
}
