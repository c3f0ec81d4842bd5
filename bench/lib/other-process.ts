import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import type { Row } from './rows.ts'
import type { Figure } from './scenario.ts'

const MAIN = join(import.meta.dirname, '../main.ts')

/**
 * Runs a scenario in a new process, whose harness takes the programs in `bins` for ours. Two builds of this project
 * then run the same code, with the same settings and an equally cold load generator.
 *
 * @param args - the options and the name of the scenario
 * @returns undefined if the scenario fails, after its error is printed
 */
export async function runWithBuild(bins: string, args: readonly string[]): Promise<Figure[] | undefined> {
  using directory = temporaryDirectory()
  const file = join(directory.path, 'results.json')
  const child = spawn(process.execPath, [...process.execArgv, MAIN, '--json', file, ...args], {
    env: { ...process.env, IPFS_CLUSTER_TEST_BINS: bins },
    stdio: ['ignore', 'ignore', 'inherit']
  })
  const [code] = await once(child, 'exit')
  if (code !== 0) return undefined
  const { rows } = JSON.parse(readFileSync(file, 'utf8')) as { rows: Row[] }
  // JSON writes the NaN of a failed step as null.
  return rows.map(({ ours }) => ({ ...ours, value: ours.value ?? Number.NaN }))
}
