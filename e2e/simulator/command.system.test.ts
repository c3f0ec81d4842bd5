import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { root } from '../../scripts/lib/project.ts'

const SMALL = { peers: 2, pins: 2, duration: '10s' }

/** Source code by name. */
const PLUGINS = {
  throws: `export const allocator = () => () => ({ allocate() { throw new Error('broken') } })`,
  hangs: `export const informer = () => () => ({ name: 'a', ttl: 1000, read: () => new Promise(() => {}) })`,
  loops: `export const allocator = () => () => ({ allocate() { for (;;); } })`,
  invalid: `export const allocator = (`
}

describe('npm run simulate', () => {
  let directory: string
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'simulate-'))
  })
  afterEach(() => rmSync(directory, { recursive: true }))

  const read = (name: string): string => readFileSync(join(directory, 'simulation-results', name), 'utf8')
  const results = () => JSON.parse(read('results.json'))
  const writeScenario = (keys: object): void =>
    writeFileSync(join(directory, 'test.json'), JSON.stringify({ ...SMALL, ...keys }))

  async function simulate(args: string, { TZ = 'UTC', interrupts = false } = {}) {
    const script = ['--conditions=@ipfs-cluster/source', join(root, 'scripts/simulate.ts')]
    const child = spawn(process.execPath, [...script, ...args.split(' ')], {
      env: { ...process.env, INIT_CWD: directory, TZ },
      stdio: ['ignore', 'pipe', 'inherit']
    })
    let stdout = ''
    child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text))
    if (interrupts) child.stdout.once('data', () => child.kill('SIGINT'))
    const [status] = await once(child, 'close')
    return { status, stdout }
  }

  it('reports a failure with a command that repeats it in any time zone', async () => {
    writeScenario({ sweep: { pins: [1, 2, 3, 4] }, expect: { requests: { max: 2 } } })
    const { status, stdout } = await simulate('test.json --jobs 1 --bail')
    expect(stdout).toContain('2 passed, 1 failed, 1 not run')
    expect(status).toBe(1)
    expect(read('run-3-seed-1.txt')).toContain('pinned pin2')

    const { hash, violation } = results().runs[2]
    await simulate(/npm run simulate -- (.*)/.exec(stdout)![1]!, { TZ: 'Asia/Kolkata' })
    expect(results().runs).toMatchObject([{ hash, violation }])
    expect(() => read('run-3-seed-1.txt')).toThrow('ENOENT')
  })

  it('writes JSON, CSV, plots and a self-contained page', async () => {
    const plots = [{ x: 'pins', y: 'stored' }, { y: 'stored' }, { x: 'time', y: 'pins' }]
    writeScenario({ seeds: 2, sweep: { pins: [1, 2] }, plots })
    const { status, stdout } = await simulate('test.json --jobs 2')
    expect(status).toBe(0)
    expect(stdout).toContain(results().hash)
    expect(stdout).toMatch(/seed 1 .* [1-9]\d* checks, \d+ exempted/)
    expect(results().runs).toMatchObject([20, 40, 20, 40].map((stored) => ({ measurements: { stored } })))
    expect(read('runs.csv')).toMatch(/^run,seed,.*stored.*\n(.+\n){4}$/)
    expect(read('samples.csv')).toMatch(/^run,time,.*\n([12],.+\n)+$/)
    for (const number of [1, 2, 3]) expect(read('report.html')).toContain(read(`plot-${number}.svg`).trim())
    expect(read('report.html')).not.toMatch(/<script|src=|href=|NaN/)
  })

  it('keeps the finished runs after Ctrl-C', async () => {
    writeScenario({ sweep: { duration: ['10s', '365d'] } })
    const { status } = await simulate('test.json --jobs 1', { interrupts: true })
    expect(status).toBe(130)
    expect(read('report.html')).toContain('1 passed, 0 failed, 1 not run')
  })

  it('fails only the runs of broken plugins, and names the plugins', async () => {
    for (const [name, source] of Object.entries(PLUGINS)) writeFileSync(join(directory, `${name}.mjs`), source)
    writeScenario({
      variants: {
        loops: { allocator: 'loops.mjs' },
        throws: { allocator: 'throws.mjs' },
        hangs: { config: { informer: { plugin: { module: 'hangs.mjs' } } } },
        invalid: { allocator: 'invalid.mjs' },
        works: { allocator: join(root, 'packages/simulator/scenarios/plugins/random-allocator.mjs') }
      }
    })
    const { stdout } = await simulate('test.json --jobs 2 --stall-timeout 15s')
    expect(stdout).toMatch(/"completion".*\n.*no progress for 15 s.*allocator plugin .*loops.mjs/)
    expect(stdout).toMatch(/"plugin".*\n.*allocator plugin .*throws.mjs: broken/)
    expect(stdout).toMatch(/"plugin".*\n.*informer plugin .*hangs.mjs: no response within 5 s/)
    expect(stdout).toMatch(/"plugin".*\n.*allocator plugin .*invalid.mjs: line 1/)
    expect(stdout).toContain('1 passed, 4 failed')
  })
})
