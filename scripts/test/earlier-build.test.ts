import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { buildCommit, findBuild } from '../lib/earlier-build.ts'

const COMPILED = 'packages/ctl/dist/bin/ipfs-cluster-ctl'

let directory: string
let places: { repository: string; cache: string }

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'earlier-build-'))
  places = { repository: join(directory, 'repository'), cache: join(directory, 'cache') }
  mkdirSync(join(places.repository, 'scripts'), { recursive: true })
  git('init')
})
afterEach(() => rmSync(directory, { recursive: true }))

function git(...args: string[]): string {
  const settings = ['user.name=test', 'user.email=test@example.org', 'commit.gpgsign=false'].flatMap((s) => ['-c', s])
  return execFileSync('git', [...settings, ...args], { cwd: places.repository, encoding: 'utf8', stdio: 'pipe' }).trim()
}

/** Commits a project whose build writes a ctl with the given text, followed by the arguments of the build. */
function commit(text: string, { ctl = COMPILED, status = 0 } = {}): string {
  const script = `
    import * as fs from 'node:fs'
    import { dirname } from 'node:path'
    process.chdir(dirname(import.meta.dirname))
    for (const path of [dirname('${ctl}'), 'dist/bin']) fs.mkdirSync(path, { recursive: true })
    fs.writeFileSync('${ctl}', ['${text}', ...process.argv.slice(2)].join(' '))
    fs.symlinkSync('../../${ctl}', 'dist/bin/ipfs-cluster-ctl')
    process.exit(${status})`
  writeFileSync(join(places.repository, 'scripts/bootstrap.mjs'), script)
  git('add', '.')
  git('commit', '--message', text)
  return git('rev-parse', 'HEAD')
}

it('builds a commit with its own script, also twice at once, and leaves the repository unchanged', async () => {
  const hash = commit('first')
  commit('second')
  const [bins, other] = await Promise.all([buildCommit(hash.slice(0, 9), places), buildCommit('HEAD~1', places)])
  expect([other, findBuild(hash, places)]).toEqual([bins, bins])
  expect(readFileSync(join(bins, 'ipfs-cluster-ctl'), 'utf8')).toBe('first --install build --compile')
  expect(readdirSync(places.cache)).toEqual([hash])
  expect(git('status', '--porcelain')).toBe('')

  writeFileSync(join(bins, 'ipfs-cluster-ctl'), 'cached')
  expect(readFileSync(join(await buildCommit(hash, places), 'ipfs-cluster-ctl'), 'utf8')).toBe('cached')
})

it.each([
  ['fails', { status: 1 }],
  ['does not compile ctl', { ctl: 'packages/ctl/bin/ipfs-cluster-ctl' }]
])('keeps nothing of a build that %s', async (_, options) => {
  await expect(buildCommit(commit('first', options), places)).rejects.toThrow('Fix the error above')
  expect(readdirSync(places.cache)).toEqual([])
})

it('removes the files of a killed build, but not those of a running one', async () => {
  const running = `building-${process.pid}-a`
  for (const name of [`building-${spawnSync('git', ['--version']).pid}-a`, running])
    mkdirSync(join(places.cache, name, 'tree'), { recursive: true })
  const hash = commit('first')
  await buildCommit(hash, places)
  expect(readdirSync(places.cache).sort()).toEqual([hash, running].sort())
})

it('explains how to get a commit that a clone lacks', async () => {
  const hash = commit('first')
  commit('second')
  await expect(buildCommit('unknown', places)).rejects.toThrow('Check the name, or run git fetch')

  git('clone', '--depth=1', `file://${places.repository}`, '../shallow')
  places.repository = join(directory, 'shallow')
  await expect(buildCommit(hash, places)).rejects.toThrow('Run git fetch --unshallow')
  git('fetch', '--unshallow')
  expect(await buildCommit(hash, places)).toBe(findBuild(hash, places))

  rmSync(join(places.repository, '.git'), { recursive: true })
  await expect(buildCommit(hash, places)).rejects.toThrow('Get them with git clone')
})
