import { buffer } from 'node:stream/consumers'
import { expect, it } from '@jest/globals'
import { createTarPacker, packTar } from 'modern-tar'
import type { TarHeader } from 'modern-tar'
import { encodeTarEntry, TAR_END } from '../src/tar/encode-tar.ts'
import type { TarEntry } from '../src/tar/encode-tar.ts'

const MTIME = { seconds: 1_700_000_000.5, text: '1700000000.5' }

function headerOf({ type, name, size = 0, linkname = '' }: TarEntry): TarHeader {
  return { type, name, size, linkname, mode: 0o640, mtime: new Date(MTIME.seconds * 1000), pax: { mtime: MTIME.text } }
}

async function expectBytesOfLibrary(entry: TarEntry): Promise<void> {
  const body = Buffer.alloc(entry.size ?? 0, 'a')
  const own = await Array.fromAsync(encodeTarEntry({ ...entry, mode: 0o640, mtime: MTIME }, [body]))
  const expected = await packTar([{ header: headerOf(entry), body }])
  expect(Buffer.concat([...own, TAR_END]).toString('latin1')).toBe(Buffer.from(expected).toString('latin1'))
}

it.each([0, 1, 511, 512, 513])('encodes a file of %d bytes like modern-tar', async (size) => {
  await expectBytesOfLibrary({ type: 'file', name: 'a', size })
})

it.each(['a', 'é', '€', '😀'])('encodes names of "%s" around the limits like modern-tar', async (character) => {
  const textOf = (bytes: number): string => {
    const size = Buffer.byteLength(character)
    return 'x'.repeat(bytes % size) + character.repeat(Math.floor(bytes / size))
  }
  const lengths = [1, 45, 88, 89, 90, 91, 99, 100, 101, 154, 155, 156, 890, 989, 990, 991]
  for (const first of lengths) {
    await expectBytesOfLibrary({ type: 'symlink', name: textOf(first), linkname: textOf(first) })
    for (const second of lengths) {
      await expectBytesOfLibrary({ type: 'directory', name: `${textOf(first)}/${textOf(second)}` })
      await expectBytesOfLibrary({ type: 'file', name: `${textOf(first)}/${textOf(second)}/${character}` })
    }
  }
})

it.each([8 ** 11 - 1, 8 ** 11])('encodes the headers of a file of %d bytes like modern-tar', async (size) => {
  const entry: TarEntry = { type: 'file', name: 'a', size, mode: 0o640, mtime: MTIME }
  const { readable, controller } = createTarPacker()
  controller.add(headerOf(entry))
  const expected: Uint8Array[] = []
  for await (const part of readable) if (expected.push(part) === 4) break
  expect((await encodeTarEntry(entry).next()).value).toEqual(Buffer.concat(expected))
})

it.each([1, 3])('refuses %d bytes for a file of 2', async (size) => {
  const encoding = buffer(encodeTarEntry({ type: 'file', name: 'a', size: 2 }, [Buffer.alloc(size)]))
  await expect(encoding).rejects.toThrow('does not have 2 bytes')
})
