import { expect, it } from '@jest/globals'
import { readUserText } from '../src/user-text.ts'
import type { UserTextOptions } from '../src/user-text.ts'

function read(bytes: Buffer, size: number, options?: UserTextOptions): Promise<string> {
  const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, i) =>
    bytes.subarray(i * size, (i + 1) * size)
  )
  return readUserText({ name: 'a.txt', chunks: ReadableStream.from(chunks) }, options)
}

const SIZES = [1, 2, 3, 5, 100]
const TEXT = 'é\r\n𐂀\r\r\n\uFFFD\n'
const UTF16 = Buffer.from(`\uFEFF${TEXT}`, 'utf16le')

it.each([
  ['UTF-8', Buffer.from(TEXT)],
  ['UTF-8 with a byte order mark', Buffer.from(`\uFEFF${TEXT}`)],
  ['UTF-16LE', UTF16],
  ['UTF-16BE', Buffer.from(UTF16).swap16()]
])('reads %s in chunks of any size', async (_, bytes) => {
  for (const size of SIZES) {
    expect(await read(bytes, size)).toBe('é\n𐂀\n\n\uFFFD\n')
    expect(await read(bytes, size, { keepsLineEnds: true })).toBe(TEXT)
  }
})

it.each(['', 'a'])('reads %j, which is shorter than a byte order mark', async (text) => {
  expect(await read(Buffer.from(text), 1)).toBe(text)
})

it.each([
  ['Windows-1252', Buffer.from('a\rb\r\ncafé au lait', 'latin1'), 'line 3 of a.txt is not valid UTF-8'],
  ['half a byte order mark', Buffer.from('ÿa', 'latin1'), 'line 1 of a.txt is not valid UTF-8'],
  ['truncated UTF-8', Buffer.from('a\né').subarray(0, -1), 'line 2 of a.txt is not valid UTF-8'],
  ['truncated UTF-16', UTF16.subarray(0, 3), 'line 1 of a.txt is not valid UTF-16LE'],
  ['UTF-16 without a mark', Buffer.from('a\n', 'utf16le'), 'line 1 of a.txt contains NUL'],
  ['a torn write', Buffer.from('a\n\0\0'), 'line 2 of a.txt contains NUL']
])('refuses %s', async (_, bytes, message) => {
  for (const size of SIZES) await expect(read(bytes, size)).rejects.toThrow(message)
})

it('can report the first refusal, and continue', async () => {
  const messages: string[] = []
  const text = await read(Buffer.from('é\n\0\nb', 'latin1'), 100, {
    onInvalid: ({ message }) => messages.push(message)
  })
  expect([text, messages]).toEqual(['\uFFFD\n\0\nb', [expect.stringContaining('line 1 of a.txt')]])
})
