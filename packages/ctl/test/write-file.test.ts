import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { execFileSync } from 'node:child_process'
import { constants } from 'node:fs'
import { lstat, open, readFile, stat, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { removeFolder, temporaryFolder } from '../../utils/test/helpers/temp-folder.ts'
import { writeAtomically } from '../src/write-file.ts'

async function* content(): AsyncGenerator<Uint8Array> {
  yield Buffer.from('new')
}

describe('writeAtomically', () => {
  let folder = ''
  beforeEach(async () => void (folder = await temporaryFolder()))
  afterEach(() => removeFolder(folder))

  it('writes into a pipe or device instead of replacing it', async () => {
    const pipe = join(folder, 'pipe')
    execFileSync('mkfifo', [pipe])
    await using reader = await open(pipe, constants.O_RDONLY | constants.O_NONBLOCK)
    await writeAtomically(pipe, content())
    expect((await lstat(pipe)).isFIFO()).toBe(true)
    expect(await reader.readFile('utf8')).toBe('new')
  })

  it('replaces the target of a link, with its permissions', async () => {
    const [file, link] = [join(folder, 'file'), join(folder, 'link')]
    await writeFile(file, 'old', { mode: 0o600 })
    await symlink(file, link)
    await writeAtomically(link, content())
    expect((await lstat(link)).isSymbolicLink()).toBe(true)
    expect(await readFile(file, 'utf8')).toBe('new')
    expect((await stat(file)).mode & 0o777).toBe(0o600)
  })
})
