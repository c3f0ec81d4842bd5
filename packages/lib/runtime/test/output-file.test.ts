import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { execFileSync } from 'node:child_process'
import { constants } from 'node:fs'
import { lstat, open, readdir, readFile, stat, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { openOutputFile } from '../src/output-file.ts'

async function writeNew(path: string, mode?: number): Promise<void> {
  await using file = await openOutputFile(path, mode)
  await file.handle.writeFile('new')
  await file.commit()
}

describe('openOutputFile', () => {
  let directory = ''
  beforeEach(async () => {
    directory = await temporaryDirectory()
  })
  afterEach(() => removeDirectory(directory))

  it('writes into a pipe or device instead of replacing it', async () => {
    const pipe = join(directory, 'pipe')
    execFileSync('mkfifo', [pipe])
    await using reader = await open(pipe, constants.O_RDONLY | constants.O_NONBLOCK)
    await writeNew(pipe)
    expect((await lstat(pipe)).isFIFO()).toBe(true)
    expect(await reader.readFile('utf8')).toBe('new')
  })

  it('replaces the target of a link, with its permissions', async () => {
    const file = join(directory, 'file')
    const link = join(directory, 'link')
    await writeFile(file, 'old', { mode: 0o600 })
    await symlink(file, link)
    await writeNew(link)
    expect((await lstat(link)).isSymbolicLink()).toBe(true)
    expect(await readFile(file, 'utf8')).toBe('new')
    expect((await stat(file)).mode & 0o777).toBe(0o600)
  })

  it('prefers given permissions to those of the existing file', async () => {
    const file = join(directory, 'file')
    await writeFile(file, 'old', { mode: 0o600 })
    await writeNew(file, 0o700)
    expect((await stat(file)).mode & 0o777).toBe(0o700)
  })

  it('leaves the existing file and no other one without a commit', async () => {
    const path = join(directory, 'file')
    await writeFile(path, 'old')
    {
      await using file = await openOutputFile(path)
      await file.handle.writeFile('new')
    }
    expect(await readdir(directory)).toEqual(['file'])
    expect(await readFile(path, 'utf8')).toBe('old')
  })

  it('refuses a directory before anything is written', async () => {
    await expect(openOutputFile(directory)).rejects.toMatchObject({ code: 'EISDIR' })
  })
})
