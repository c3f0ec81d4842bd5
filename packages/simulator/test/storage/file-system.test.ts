import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { Random } from '../../src/platform/random.ts'
import { FileSystem } from '../../src/storage/file-system.ts'
import { File } from '../../src/storage/inodes.ts'
import { InstantDisk, outcomesOf } from './instant-disk.ts'

/** Returns a file system with a durable `/file`. */
async function withFile(content: string, disk = new InstantDisk()): Promise<FileSystem> {
  const files = new FileSystem(disk)
  await (await files.open('/file', 'w')).writeFile(content)
  for (const path of ['/file', '/']) await (await files.open(path)).sync()
  return files
}

it.each([
  [['/file', '/'], ['new']],
  [['/file'], ['new', 'old']],
  [['/'], ['', '\0\0\0', 'new']]
])('after a rename, a sync of %j and a power loss, a file has one of %j', async (synced, expected) => {
  const outcomes = await outcomesOf(async (random) => {
    const files = await withFile('old')
    await (await files.open('/temporary', 'wx')).writeFile('new')
    await files.rename('/temporary', '/file')
    for (const path of synced) await (await files.open(path)).sync()
    files.root.losePower(random)
    return String(await files.readFile('/file'))
  })
  expect(outcomes).toEqual(expected)
})

it('tears an unsynced write at sector boundaries', async () => {
  const outcomes = await outcomesOf(async (random) => {
    const files = await withFile('a'.repeat(1024))
    await (await files.open('/file', 'r+')).writeFile('b'.repeat(1024))
    files.root.losePower(random)
    return String(await files.readFile('/file')).replaceAll(/(.)\1{511}/g, '$1')
  })
  expect(outcomes).toEqual(['aa', 'ab', 'ba', 'bb'])
})

it('keeps synced bytes that were not overwritten, and fills holes with zeros', async () => {
  const writes = fc.array(fc.tuple(fc.uint8Array({ minLength: 1, maxLength: 600 }), fc.nat(2000)))
  await fc.assert(
    fc.property(writes, writes, fc.string(), (synced, unsynced, seed) => {
      const file = new File()
      const expected = Buffer.alloc(Math.max(0, ...synced.map(([data, position]) => position + data.length)))
      for (const [data, position] of synced) {
        file.write(data, position)
        expected.set(data, position)
      }
      file.sync()
      for (const [data, position] of unsynced) file.write(data, position)
      file.losePower(new Random(seed))
      const isOverwritten = (i: number): boolean => unsynced.some(([data, at]) => i >= at && i < at + data.length)
      const { bytes } = file
      expect(expected.findIndex((byte, i) => byte !== bytes[i] && !isOverwritten(i))).toBe(-1)
    })
  )
})

it.each<[string, (files: FileSystem) => Promise<unknown>]>([
  ['ENOENT', (files) => files.open('/missing/file', 'w')],
  ['EEXIST', (files) => files.open('/file', 'wx')],
  ['EISDIR', (files) => files.readFile('/parent')],
  ['EISDIR', (files) => files.rename('/file', '/parent/empty')],
  ['ENOTDIR', (files) => files.rename('/parent', '/file')],
  ['ENOTDIR', (files) => files.rmdir('/file')],
  ['ENOTEMPTY', (files) => files.rmdir('/parent')]
])('fails with %s for %s', async (code, call) => {
  const files = await withFile('')
  await files.mkdir('/parent/empty', { recursive: true })
  await expect(call(files)).rejects.toMatchObject({ code })
})

it('overwrites files on a full disk, but neither extends nor creates them', async () => {
  const disk = new InstantDisk()
  const files = await withFile('old', disk)
  disk.isFull = true
  const handle = await files.open('/file', 'r+')
  await handle.writeFile('new')
  await expect(handle.writeFile('more')).rejects.toMatchObject({ code: 'ENOSPC' })
  await expect(files.open('/other', 'w')).rejects.toMatchObject({ code: 'ENOSPC' })
  expect(await files.readFile('/file', 'utf8')).toBe('new')
})
