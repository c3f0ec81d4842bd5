import { execFileSync } from 'node:child_process'
import { expect, it } from '@jest/globals'
import { loadPlan } from '../../src/batch/plan.ts'
import { parseArguments } from '../../src/cli/arguments.ts'
import { main } from '../../src/cli/main.ts'
import { commandOf } from '../../src/report/failure.ts'
import { flagOf, SETTINGS } from '../../src/scenario/file.ts'
import { planOf } from '../batch/plans.ts'

async function simulate(args: string[]): Promise<{ status: number; stdout: string; stderr: string }> {
  const output = { stdout: '', stderr: '' }
  const sink = (name: keyof typeof output) => ({ write: (text: string) => (output[name] += text) })
  const status = await main(args, { stdout: sink('stdout'), stderr: sink('stderr') }, AbortSignal.abort())
  return { status, ...output }
}

it('lists every setting in the help', async () => {
  const { status, stdout } = await simulate(['--help'])
  expect(status).toBe(0)
  for (const key of Object.keys(SETTINGS.shape)) expect(stdout).toContain(`${flagOf(key)} <`)
})

it('parses numbers, lists and objects', () => {
  const args = ['--rmin', '-1', 'a.yaml', '--fault-kinds=kill,stop', '--config', '{a: 1}', '--memory', '1GB']
  expect(parseArguments(args, process)).toMatchObject({
    file: 'a.yaml',
    overrides: { rmin: -1, faultKinds: ['kill', 'stop'], config: { a: 1 } },
    options: { memory: 1e9 }
  })
})

it.each([
  [['--pears', '3'], 'Did you mean --peers?'],
  [['--peers', 'many'], 'peers: expected number'],
  [['--config', '{'], '--config'],
  [['--jobs', '0'], 'jobs: expected'],
  [['--peers', '300', '--memory', '512MiB'], 'the limit is 0.50 GiB'],
  [['--out', '/dev/null/out'], 'cannot write to /dev/null/out'],
  [['missing.yaml'], 'cannot read missing.yaml'],
  [['--variant', '\u001B[2J'], '"\uFFFD[2J"'],
  [['a.yaml', 'b.yaml'], 'too many arguments']
])('refuses %j with status 2', async (args, message) => {
  expect(await simulate(args)).toEqual({ status: 2, stdout: '', stderr: expect.stringContaining(message) })
})

it('prints commands that select exactly the same run in a shell', async () => {
  const plan = await planOf(
    `
seeds: 2
choose: {peers: [3, 4]}
variants: {"a $b": {pins: 1}, c: {}}
sweep: {storage: [[1TB, 2TB]], allocator: [a.mjs], config: [{cluster: {pin_recover_interval: 1m}}]}`,
    { hours: 1, config: { cluster: { monitor_ping_interval: '5s' } } }
  )
  for (const run of plan.runs) {
    const script = commandOf(plan, run).replace('npm run simulate --', String.raw`printf '%s\n'`)
    const args = execFileSync('sh', ['-c', script], { encoding: 'utf8' }).trimEnd().split('\n')
    const { file, overrides } = parseArguments(args, process)
    expect((await loadPlan(file, overrides)).runs.map(({ scenario }) => scenario)).toEqual([run.scenario])
  }
})
