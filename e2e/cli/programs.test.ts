import { describe, expect, it } from '@jest/globals'
import { chmodSync, globSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from '../harness/directory.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'
import type { Outcome } from '../harness/process.ts'

/** The release that `lerna version` made last. */
const { version } = JSON.parse(readFileSync(join(import.meta.dirname, '../../lerna.json'), 'utf8')) as {
  version: string
}

const PROGRAMS = ['ipfs-cluster-service', 'ipfs-cluster-follow', 'ipfs-cluster-ctl']

describe.each(PROGRAMS)('%s in dist/bin', (name) => {
  const path = join(OUR_BINS, name)

  it('runs from any directory with an empty environment', async () => {
    using directory = temporaryDirectory()
    const outcome = await runProgram(path, ['--help'], { cwd: directory.path, env: { PATH: '/usr/bin:/bin' } })
    expect(outcome).toMatchObject({ code: 0, stderr: '' })
    expect(outcome.stdout).toContain(`VERSION:\n   1.1.6+ts.${version}\n`)
  })

  it.each(['--version', '-version', '-v'])('prints its version for %s', async (flag) => {
    const outcome = await runProgram(path, [flag])
    expect(outcome).toEqual({ code: 0, stdout: `${name} version 1.1.6+ts.${version}\n`, stderr: '' })
  })

  it('prints its help for a user without a home directory', async () => {
    expect(await runWithoutHome(path, ['--help'])).toMatchObject({ code: 0, stderr: '' })
  })

  it('runs through symbolic links, regardless of the Node on PATH', async () => {
    using directory = temporaryDirectory()
    const bin = join(directory.path, 'a b')
    mkdirSync(bin)
    writeFileSync(join(bin, 'node'), '#!/bin/sh\necho "the wrong node"; exit 9\n', { mode: 0o755 })
    symlinkSync(path, join(bin, 'first'))
    symlinkSync('first', join(bin, 'second'))
    const outcome = await runProgram(join(bin, 'second'), ['--help'], {
      cwd: '/',
      env: { PATH: `${bin}:/usr/bin:/bin` }
    })
    expect(outcome).toMatchObject({ code: 0 })
  })

  it('ignores files in the working directory', async () => {
    using directory = temporaryDirectory()
    writeFileSync(join(directory.path, '.env'), 'IPFS_CLUSTER_PATH=/nowhere\nCLUSTER_CREDENTIALS=a:b\n')
    writeFileSync(join(directory.path, 'bunfig.toml'), 'preload = ["./evil.js"]\n')
    writeFileSync(join(directory.path, 'package.json'), '{ not json')
    writeFileSync(join(directory.path, 'tsconfig.json'), '{ not json')
    const outcome = await runProgram(path, ['--help'], { cwd: directory.path, env: { HOME: directory.path } })
    expect(outcome).toMatchObject({ code: 0, stderr: '' })
  })
})

/** Runs a program as a user without an entry in `/etc/passwd` and without HOME, as in containers. */
async function runWithoutHome(path: string, args: readonly string[], env = {}): Promise<Outcome> {
  return runProgram(path, args, { env, ...(process.getuid?.() === 0 && { uid: 54321 }) })
}

it('service runs for a user without an entry in /etc/passwd', async () => {
  using directory = temporaryDirectory()
  const config = join(directory.path, 'nothing')
  const outcome = await runWithoutHome(join(OUR_BINS, 'ipfs-cluster-service'), ['-c', config, 'config', 'validate'])
  expect(outcome).toMatchObject({ code: 1, stderr: expect.stringContaining(`open ${config}/service.json`) })
})

it('ctl runs commands for a user without a home directory', async () => {
  const outcome = await runWithoutHome(join(OUR_BINS, 'ipfs-cluster-ctl'), ['completion', 'bash'])
  expect(outcome).toMatchObject({ code: 0, stderr: '', stdout: expect.stringContaining('# Completion of') })
})

it('ctl does not treat the HOME placeholder as a home directory', async () => {
  const outcome = await runWithoutHome(join(OUR_BINS, 'ipfs-cluster-ctl'), ['context', 'defaults', 'timeout', '5'])
  expect(outcome).toMatchObject({ code: 1, stderr: expect.stringContaining('Set HOME or XDG_CONFIG_HOME') })
})

it.each(['executable', 'node'])('ctl as %s keeps defaults in XDG_CONFIG_HOME for such a user', async (form) => {
  using directory = temporaryDirectory()
  chmodSync(directory.path, 0o777)
  const launcher = join(import.meta.dirname, '../../packages/ctl/bin/ipfs-cluster-ctl')
  const env = { XDG_CONFIG_HOME: directory.path, IPFS_CLUSTER_CTL_FORM: form }
  expect(await runWithoutHome(launcher, ['context', 'defaults', 'timeout', '5'], env)).toMatchObject({
    code: 0,
    stderr: ''
  })
  expect(await runWithoutHome(launcher, ['context', 'defaults'], env)).toEqual({
    code: 0,
    stdout: 'OPTION   VALUE\ntimeout  5\n',
    stderr: ''
  })
})

it('follow runs commands for a user without a home directory', async () => {
  const args = ['--config', '/nonexistent/followers', 'some-cluster', 'list']
  const outcome = await runWithoutHome(join(OUR_BINS, 'ipfs-cluster-follow'), args)
  expect(outcome).toMatchObject({ code: 1, stdout: expect.stringContaining('has not been initialized') })
})

/** Prints the help of each command by its ID, in the way of `oclif readme`. */
const OCLIF_HELP = `
  const { Config, loadHelpClass } = require('@oclif/core')
  void (async () => {
    const config = await Config.load(process.argv[1])
    const Help = await loadHelpClass(config)
    const help = new Help(config, { stripAnsi: true })
    const texts = config.commands.map((command) => [command.id, help.formatCommand(command)])
    process.stdout.write(JSON.stringify(Object.fromEntries(texts)))
  })()
`

it.each([
  ['service', 'state:export'],
  ['follow', '<clusterName>:list'],
  ['ctl', 'pin:add']
])('oclif finds the commands of packages/%s, such as %s', async (directory, id) => {
  const root = join(import.meta.dirname, '../../packages', directory)
  const { stdout, stderr } = await runProgram(process.execPath, ['-e', OCLIF_HELP, root], { cwd: root })
  const texts = JSON.parse(stdout || stderr) as Record<string, string>
  const { stdout: help } = await runProgram(join(OUR_BINS, `ipfs-cluster-${directory}`), [...id.split(':'), '--help'])
  expect(help).toContain('OPTIONS')
  expect(texts[id]).toBe(help)
})

it('dist/bin has only the three programs', () => {
  expect(readdirSync(OUR_BINS).sort()).toEqual(PROGRAMS.toSorted())
})

it('bundles include the licenses of all bundled packages', () => {
  const directory = join(import.meta.dirname, '../../packages/service/dist/bundle')
  const names = new Set<string>()
  for (const map of globSync(['ipfs-node.mjs.map', 'ipfs-node/*.map'], { cwd: directory })) {
    const { sources } = JSON.parse(readFileSync(join(directory, map), 'utf8')) as { sources: string[] }
    for (const path of sources) {
      const name = /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1]
      if (name !== undefined) names.add(name)
    }
  }
  const text = readFileSync(join(directory, 'ipfs-node.mjs.LICENSES.txt'), 'utf8')
  expect(names.size).toBeGreaterThan(50)
  expect([...names].filter((name) => !text.includes(`\n${name} `))).toEqual([])
  expect(text).toContain('Permission is hereby granted')
  // The runtime of AssemblyScript is compiled into WebAssembly that packages embed.
  expect(text).toContain('pkg:npm/assemblyscript')
})
