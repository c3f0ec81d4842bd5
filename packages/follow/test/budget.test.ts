import { mkdir, writeFile } from 'node:fs/promises'
import { describe, expect, it } from '@jest/globals'
import { readSettings, writeSettings } from '../src/settings.ts'
import { runHere } from './run-here.ts'
import { temporaryFollower } from './temporary.ts'

describe('the storage budget', () => {
  it.each(['0', '0GB', '200', '-1GB', 'lots', '99999PB'])('cannot be %s', async (size) => {
    await using place = await temporaryFollower()
    expect(await runHere(['-c', place.root, 'friends', 'run', `--storage=${size}`], {})).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('is not a size of at least 1MB')
    })
  })

  it('is saved, and is not ignored if it is invalid', async () => {
    await using place = await temporaryFollower()
    await mkdir(place.directory.path)
    await writeSettings(place.directory, { budget: 200e9 })
    expect(await readSettings(place.directory)).toMatchObject({ budget: 200e9 })
    await writeFile(place.directory.service, '{ "storage_budget": 0 }')
    await expect(readSettings(place.directory)).rejects.toThrow('invalid storage_budget')
  })
})
