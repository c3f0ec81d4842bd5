import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readContent } from '@ipfs-cluster/client'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { localEntries } from '../../src/files/walk.ts'
import type { WalkOptions } from '../../src/files/walk.ts'

let directory = ''

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'ctl-add-'))
  await mkdir(join(directory, 'dir/sub'), { recursive: true })
  await mkdir(join(directory, 'dir/empty'))
  const files = {
    'dir/b.txt': 'b',
    'dir/a.txt': 'a',
    'dir/Z.txt': 'z',
    'dir/sub/c.txt': 'c',
    'dir/.hidden': 'h',
    '.top': 't'
  }
  await Promise.all(Object.entries(files).map(([name, text]) => writeFile(join(directory, name), text)))
  await symlink('a.txt', join(directory, 'dir/link'))
  await symlink('nowhere', join(directory, 'broken'))
})

afterAll(() => rm(directory, { recursive: true }))

async function walk(path: string, options: Partial<WalkOptions> = {}): Promise<string[]> {
  const lines: string[] = []
  for await (const entry of await localEntries(path, { recursive: true, hidden: false, ...options })) {
    const parts: Uint8Array[] = []
    if (entry.type === 'file') for await (const part of readContent(entry.content)) parts.push(part)
    const content = entry.type === 'symlink' ? ` -> ${entry.target}` : Buffer.concat(parts).toString()
    lines.push(`${entry.type} ${entry.name} ${content}`.trim())
  }
  return lines
}

describe('localEntries', () => {
  it('lists directories in the order of names, keeps links and skips hidden files', async () => {
    expect(await walk(join(directory, 'dir'))).toEqual([
      'directory dir',
      'file dir/Z.txt z',
      'file dir/a.txt a',
      'file dir/b.txt b',
      'directory dir/empty',
      'symlink dir/link  -> a.txt',
      'directory dir/sub',
      'file dir/sub/c.txt c'
    ])
  })

  it('reads files of every size, without overwriting earlier ones', async () => {
    const sizes = [0, 1, 65_535, 65_536, 65_537, 300_000, 7]
    const sized = join(directory, 'sized')
    await mkdir(sized)
    await Promise.all(sizes.map((size, i) => writeFile(join(sized, String(i)), Buffer.alloc(size, i + 1))))
    const entries = (await Array.fromAsync(await localEntries(sized, { recursive: true, hidden: false }))).slice(1)
    const read: Buffer[] = []
    for (const entry of entries) {
      if (entry.type === 'file') read.push(Buffer.concat(await Array.fromAsync(readContent(entry.content))))
    }
    expect(read.map((content, i) => content.equals(Buffer.alloc(sizes[i]!, i + 1)))).toEqual(sizes.map(() => true))
  })

  it('reads a file whose name is not UTF-8', async () => {
    const other = join(directory, 'latin1')
    await mkdir(other)
    try {
      await writeFile(Buffer.concat([Buffer.from(`${other}/caf`), Buffer.of(0xe9)]), 'x')
    } catch {
      return // Some file systems do not allow such names.
    }
    expect(await walk(other)).toEqual(['directory latin1', 'file latin1/caf\udce9 x'])
  })

  it('can list all entries of a directory before those below them', async () => {
    await writeFile(join(directory, 'dir/empty/.x'), '')
    const lines = await walk(join(directory, 'dir'), { hidden: true, isByParent: true })
    expect(lines.slice(-3)).toEqual(['directory dir/sub', 'file dir/empty/.x', 'file dir/sub/c.txt c'])
  })

  it('includes hidden files with the option, or if they are named', async () => {
    expect(await walk(join(directory, 'dir'), { hidden: true })).toContain('file dir/.hidden h')
    expect(await walk(join(directory, '.top'))).toEqual(['file .top t'])
  })

  it.each(['dir/', 'dir/.', 'dir/sub/..', './dir//'])('cleans %s', async (path) => {
    expect((await walk(`${directory}/${path}`))[0]).toBe('directory dir')
  })

  it('does not follow links', async () => {
    expect(await walk(join(directory, 'broken'))).toEqual(['symlink broken  -> nowhere'])
  })

  it('rejects missing files, and directories without the option', async () => {
    await expect(walk('nofile.txt')).rejects.toThrow('lstat nofile.txt: no such file or directory')
    await expect(walk(join(directory, 'dir'), { recursive: false })).rejects.toThrow(
      `${join(directory, 'dir')} is a directory, but Recursive option is not set`
    )
  })
})
