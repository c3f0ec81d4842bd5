import { expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from '../harness/directory.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'

const BENCH = join(import.meta.dirname, '../../bench/main.ts')
const NODE_ARGS = ['--conditions=@ipfs-cluster/source', BENCH, '--small']

interface Results {
  rows: { scenario: string; ours: { name: string; value: number }; theirs?: { name: string }; ratios: unknown[] }[]
}

/** One for each kind of peers that are measured. All others run weekly. */
const SCENARIOS = ['ctl-start', 'pins', 'raft', 'adds', 'width-start', 'width-pinset']

// It must run; figures of a machine that runs tests tell nothing.
it('benchmark scenarios produce results', async () => {
  using directory = temporaryDirectory()
  const file = join(directory.path, 'results.json')
  const { code, stdout, stderr } = await runProgram(process.execPath, [...NODE_ARGS, '--json', file, ...SCENARIOS])
  expect({ code, ...(code !== 0 && { stderr }) }).toEqual({ code: 0 })
  const { rows } = JSON.parse(readFileSync(file, 'utf8')) as Results
  expect([...new Set(rows.map(({ scenario }) => scenario))]).toEqual(SCENARIOS)
  for (const { ours } of rows) {
    expect({ ...ours, isNumber: Number.isFinite(ours.value) }).toMatchObject({ isNumber: true })
    expect(stdout).toContain(`| ${ours.name} |`)
  }
}, 300_000)

it('the benchmark reports the median of several runs and compares results by name', async () => {
  using directory = temporaryDirectory()
  const file = join(directory.path, 'results.json')
  const args = ['--runs', '2', '--against', `${OUR_BINS}/.`, '--json', file, 'ctl-start']
  expect((await runProgram(process.execPath, [...NODE_ARGS, ...args])).code).toBe(0)
  const { rows } = JSON.parse(readFileSync(file, 'utf8')) as Results
  for (const { ours, theirs, ratios } of rows) {
    expect(theirs?.name).toBe(ours.name)
    expect(ratios).toHaveLength(2)
  }
}, 300_000)

it('the benchmark compares the embedded nodes of two commits', async () => {
  const args = ['--against-commit', 'HEAD', 'wan']
  const { code, stdout, stderr } = await runProgram(process.execPath, [...NODE_ARGS, ...args])
  expect({ code, ...(code !== 0 && { stderr }) }).toEqual({ code: 0 })
  expect(stdout).toContain('| ours | HEAD | ours/HEAD |')
  expect(stdout).toMatch(/\| wan \| pin a file of 4 MiB at 80 ms( \| [\d.]+){3} \| s \|/)
}, 900_000)

it('the benchmark does not save a comparison of commits as the published results', async () => {
  const file = join(BENCH, '../results/width.json')
  const { code, stderr } = await runProgram(process.execPath, [
    ...NODE_ARGS,
    '--against-commit',
    'HEAD',
    '--json',
    file
  ])
  expect(code).toBe(1)
  expect(stderr).toContain('bench/results has the comparison with the Go release')
})

it('the benchmark lists the valid scenarios when given an unknown name', async () => {
  const { code, stderr } = await runProgram(process.execPath, [...NODE_ARGS, 'nothing'])
  expect(code).toBe(1)
  expect(stderr).toContain('unknown scenario. Use one of: commands, ctl-start, ')
})
