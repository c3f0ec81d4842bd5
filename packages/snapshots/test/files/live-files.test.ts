import {
  appendFileSync,
  mkdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync
} from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { readContent } from '@ipfs-cluster/client'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { collectEntries } from '../../src/files/entries.ts'
import { LiveFiles } from '../../src/files/live-files.ts'
import { SourceTree } from '../../src/files/source-tree.ts'

const MIB = 1 << 20

let directory = ''
const at = (path: string): string => join(directory, 'tree', path)

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'ctl-snapshot-'))
  mkdirSync(at('c'), { recursive: true })
  for (const name of ['a', 'b', 'c/d']) writeFileSync(at(name), Buffer.alloc(MIB))
})

afterEach(() => rm(directory, { recursive: true }))

/** @param change - is called between opening and reading the first file */
async function read(change = (): void => {}, ignores?: (path: string) => boolean) {
  const warnings: string[] = []
  const sizes: Record<string, number> = {}
  const live = new LiveFiles((text) => warnings.push(text))
  const options = { recursive: true, hidden: true, live, ignores }
  for await (const entry of await collectEntries([at('')], options)) {
    if (entry.name === 'tree/a') change()
    if (entry.type === 'file') sizes[entry.name] = (await buffer(readContent(entry.content))).length
  }
  return { sizes, warnings }
}

it.each([
  ['grows', () => appendFileSync(at('a'), 'more'), MIB],
  ['shrinks', () => truncateSync(at('a'), 5), 5]
])('adds a file that %s, with a warning', async (_, change, size) => {
  expect(await read(change)).toMatchObject({
    sizes: { 'tree/a': size },
    warnings: [`${at('a')} changed while it was read`]
  })
})

it('skips files and directories that vanish', async () => {
  const { sizes, warnings } = await read(() => ['b', 'c'].forEach((name) => rmSync(at(name), { recursive: true })))
  expect(sizes).toEqual({ 'tree/a': MIB })
  expect(warnings).toEqual(['b', 'c'].map((name) => `skipping ${at(name)}: it has vanished`))
})

it('fails if the directory itself vanishes', async () => {
  await expect(read(() => renameSync(at(''), join(directory, 'moved')))).rejects.toThrow('nothing was pinned')
})

it('leaves out the paths that are ignored', async () => {
  const { sizes } = await read(undefined, (path) => ['a', 'c/'].includes(path))
  expect(Object.keys(sizes)).toEqual(['tree/b'])
})

it('refuses a symbolic link in place of the directory', async () => {
  renameSync(at(''), join(directory, 'moved'))
  symlinkSync('moved', at(''))
  await expect(read()).rejects.toThrow('add its target')
})

it('takes a file that ends early for unreadable, unless a program has changed it', async () => {
  const { open } = SourceTree.prototype
  using _ = jest.spyOn(SourceTree.prototype, 'open').mockImplementation(function (this: SourceTree, below) {
    const file = open.call(this, below)
    return below === 'b' ? { ...file, read: (bytes, position) => file.read(bytes.subarray(0, 5), position) } : file
  })
  await expect(read()).rejects.toThrow('cannot read 1 path')
})

it('fails if another directory takes the place of the source between two passes', async () => {
  const options = { recursive: true, hidden: true, live: new LiveFiles(() => {}, { skipsUnreadable: true }) }
  await Array.fromAsync(await collectEntries([at('')], options))
  renameSync(at(''), join(directory, 'moved'))
  // The time of birth has a resolution of a few milliseconds.
  await until(() => Date.now() > statSync(join(directory, 'moved')).birthtimeMs + 20)
  mkdirSync(at('stray'), { recursive: true })
  await expect(Array.fromAsync(await collectEntries([at('')], options))).rejects.toThrow('nothing was pinned')
})

it('fails if a source that needs content has been emptied', async () => {
  const entries = await collectEntries([at('c')], {
    recursive: true,
    hidden: true,
    needsContent: true,
    live: new LiveFiles(() => {}, { skipsUnreadable: true })
  })
  rmSync(at('c/d'))
  await expect(Array.fromAsync(entries)).rejects.toThrow('nothing was pinned')
})
