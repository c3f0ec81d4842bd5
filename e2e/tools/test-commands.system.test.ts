import { describe, expect, it } from '@jest/globals'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { needs } from '../../scripts/jest/needs.ts'
import { root, SOURCE_CONDITION, toolPath } from '../../scripts/lib/project.ts'
import { selectFiles } from '../../scripts/lib/testing/selection.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Outcome } from '../harness/process.ts'
import { runProgram } from '../harness/process.ts'

async function test(args: readonly string[], env: Record<string, string> = {}): Promise<Outcome> {
  const script = [`--conditions=${SOURCE_CONDITION}`, join(root, 'scripts/test.ts')]
  return await runProgram(process.execPath, [...script, ...args], { env })
}

describe('a test command', () => {
  it('lists all missing prerequisites with their fixes, and runs nothing', async () => {
    const outcome = await test(['system', 'e2e/console', 'user-script'], { PATH: '/nowhere' })
    expect(outcome).toMatchObject({ code: 1, stdout: '' })
    expect(outcome.stderr).toMatch(/^Prerequisites of the tests are missing:\n/)
    for (const name of ['chromium', 'jq']) {
      expect(outcome.stderr).toContain(`  ${name} is not on PATH\n      sudo apt-get install ${name}\n`)
    }
  })

  needs('linux').it('does not accept the programs of this project as the Go release', async () => {
    const outcome = await test(['go', 'interop/config'], { IPFS_CLUSTER_GO_BINS: OUR_BINS })
    expect(outcome).toMatchObject({ code: 1, stdout: '' })
    expect(outcome.stderr).toMatch(/has version '1\.1\.6\+ts\S+', but the tests need Go's 1\.1\.6\n +download /)
  })

  needs('linux').it('does not accept another program as Kubo', async () => {
    const outcome = await test(['system', 'interop/cids'], { IPFS_KUBO_BIN: process.execPath })
    expect(outcome).toMatchObject({
      code: 1,
      stdout: '',
      stderr: expect.stringContaining("is not Kubo's ipfs program")
    })
  })

  it('fails if one of its patterns matches only files of another suite, and names their command', async () => {
    const outcome = await test(['default', 'api/test/duration', 'web-pages'])
    expect(outcome).toMatchObject({ code: 1, stdout: '' })
    expect(outcome.stderr).toContain('npm run test:system -- e2e/console/web-pages.system.test.ts')
  })

  it('splits the system tests into shards that have each file once', async () => {
    const list = async (...args: string[]): Promise<string[]> => {
      const options = { cwd: root, env: { IPFS_CLUSTER_TEST_SUITE: 'system' } }
      const jest = [toolPath('jest/bin/jest.js'), '--listTests', ...args]
      return (await runProgram(process.execPath, jest, options)).stdout.trim().split('\n')
    }
    const files = selectFiles('system', {}).map((file) => join(root, file))
    expect([...(await list('--shard=1/2')), ...(await list('--shard=2/2'))].sort()).toEqual(files.sort())
  })

  it('names the files that fail, and the command that runs only them', async () => {
    const file = 'packages/api/test/rfc3339.test.ts'
    const outcome = await test(['unit', file, '--setupFilesAfterEnv', join(root, 'README.md')])
    expect(outcome).toMatchObject({ code: 1, stdout: expect.stringMatching(/\n0 passed, 1 failed, 0 skipped\n$/) })
    expect(outcome.stderr).toContain(`Failed files:\n  ${file}\nTo run only these:\n  npm test -- ${file}\n`)
  })

  it('refuses to record the times of only some tests of a file', async () => {
    const outcome = await test(['system', '--record', 'storage/segment', '-t', 'some'])
    expect(outcome).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining('Remove -t') })
  })

  it('counts the tests, whatever reporter is chosen', async () => {
    const outcome = await test(['unit', 'api/test/duration', '--reporters=summary'])
    expect(outcome).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/\n[1-9]\d* passed, 0 failed, 0 skipped\n$/)
    })
  })
})

describe('a Jest run', () => {
  it.each([
    ["it('a', () => {}); it.skip('b', () => {})", [], 1],
    ["it.only('a', () => {}); it('b', () => {})", [], 1],
    ["it('a', () => {}); it.todo('b')", [], 1],
    ["it('a', () => {}); it('b', () => {})", ['-t', 'a'], 0],
    ["it('a', () => {}); it.skip('b (not available on this platform: linux)', () => {})", [], 0]
  ])('of %s with the options %j exits with %i', async (source, options, expected) => {
    using directory = temporaryDirectory()
    writeFileSync(join(directory.path, 'one.test.js'), source)
    const config = {
      rootDir: directory.path,
      transform: {},
      reporters: [join(root, 'scripts/jest/strict-reporter.mjs')]
    }
    const args = [toolPath('jest/bin/jest.js'), '--no-cache', `--config=${JSON.stringify(config)}`, ...options]
    const { code, stderr } = await runProgram(process.execPath, args)
    expect({ code, isReported: stderr.includes('one.test.js: b') }).toEqual({
      code: expected,
      isReported: expected === 1
    })
  })
})

describe('plain Jest', () => {
  const jest = async (...args: string[]): Promise<Outcome> =>
    await runProgram(process.execPath, [toolPath('jest/bin/jest.js'), ...args], { cwd: root })

  it('runs one file', async () => {
    expect(await jest('packages/api/test/rfc3339.test.ts')).toMatchObject({ code: 0 })
  })

  it('isolates the files of a worker, and reports each kind of failure', async () => {
    using directory = mkdtempDisposableSync(join(root, 'dist/jest-'))
    const source = `
      import { expect, it, jest } from '@jest/globals'
      import { AsyncLocalStorage } from 'node:async_hooks'
      import * as fc from 'fast-check'
      import { state } from './helper.ts'
      it('starts clean', () => {
        expect([state.length, process.env.LEAK, Date.now() === 0]).toEqual([0, undefined, false])
        expect(fc.readConfigureGlobal().seed).toBe(1)
        state.push((process.env.LEAK = '1'))
        jest.spyOn(Date, 'now').mockReturnValue(0)
      })
      it('fakes only its own timers', async () => {
        jest.useFakeTimers()
        globalThis.leftover?.()
        process.nextTick(() => {})
        setTimeout(() => {})
        expect(jest.getTimerCount()).toBe(1)
        jest.useRealTimers()
        globalThis.leftover = AsyncLocalStorage.bind(() => setTimeout(() => {}))
      })
      it('asserts', () => expect(1).toBe(2))
      it('hangs', () => new Promise(() => {}), 1)
      it('throws late', () => new Promise((done) => setTimeout(() => { setTimeout(done); throw new Error() })))`
    writeFileSync(join(directory.path, 'helper.ts'), 'export const state = []')
    for (const name of ['a', 'b']) writeFileSync(join(directory.path, `${name}.test.ts`), source)
    const config = join(directory.path, 'jest.config.mjs')
    writeFileSync(
      config,
      `import base from '../../jest.config.mjs'
       export default { ...base.projects[0], roots: [import.meta.dirname] }`
    )
    const { stderr } = await jest('--runInBand', '--config', config)
    expect(stderr).toMatch(/^Tests: +6 failed, 4 passed, 10 total$/m)
  })
})

describe('scripts/bootstrap.mjs', () => {
  it.each([
    [
      "process.versions,'node',{value:'18.20.2'}",
      /^Node 18\.20\.2 is not supported: .*\nInstall .*nvm install \d\S*\n$/
    ],
    ["process,'platform',{value:'win32'}", /^The platform win32-\w+ is not supported: .*\n.*WSL 2.*\n$/],
    ["process,'arch',{value:'arm'}", /^The platform \w+-arm is not supported: .*\n.*\n$/]
  ])('refuses to run with %s', async (property, message) => {
    const hook = `data:text/javascript,Object.defineProperty(${property})`
    const outcome = await runProgram(process.execPath, ['--import', hook, join(root, 'scripts/bootstrap.mjs'), 'test'])
    expect(outcome).toEqual({ code: 1, stdout: '', stderr: expect.stringMatching(message) })
  })
})
