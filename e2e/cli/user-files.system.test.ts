import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterAll, describe, expect, it } from '@jest/globals'
import { fileKinds } from './user-files.shared.ts'

const home = await temporaryDirectory()
afterAll(() => removeDirectory(home))

const ENCODINGS: Record<string, (text: string) => Buffer> = {
  'UTF-8': (text) => Buffer.from(text),
  'UTF-8 with a byte order mark': (text) => Buffer.from(`\uFEFF${text}`),
  'UTF-16LE': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
  'UTF-16BE': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16()
}

describe.each(Object.entries(await fileKinds(home)))('%s', (_, kind) => {
  const read = (content: string | Buffer): Promise<unknown> => {
    writeFileSync(join(home, 'file.json'), content)
    return kind.read(join(home, 'file.json'))
  }

  it('means the same in each encoding, with any line ends', async () => {
    const expected = await read(kind.sample)
    expect(JSON.stringify(expected)).toMatch(/\w{3}/)
    for (const [name, encode] of Object.entries(ENCODINGS))
      for (const end of ['\n', '\r\n', '\r'])
        expect([name, end, await read(encode(kind.sample.replaceAll('\n', end)))]).toEqual([name, end, expected])
  })

  it('can end with blank lines', async () => {
    expect(await read(`${kind.sample}\n\n`)).toEqual(await read(kind.sample))
  })

  it.each([
    ['Windows-1252', Buffer.from(`${kind.sample}# café\n`, 'latin1'), 'is not valid UTF-8'],
    ['UTF-16 without a byte order mark', Buffer.from(kind.sample.replace(/[éä]/g, ''), 'utf16le'), 'contains NUL']
  ])('is refused by name in %s', async (_, content, reason) => {
    await expect(read(content)).rejects.toThrow(new RegExp(`line \\d+ of (\\S+|standard input) ${reason}`))
  })
})
