import { readdir, readFile, writeFile } from 'node:fs/promises'
import { VERSION } from '@ipfs-cluster/api'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { checkFormat, lockDirectory, peerDirectory, raiseFormat } from '../src/index.ts'
import type { PeerDirectory } from '../src/index.ts'

let directory: PeerDirectory

beforeEach(async () => {
  directory = peerDirectory(await temporaryDirectory())
})
afterEach(() => removeDirectory(directory.path))

it('opens a directory without a number, and leaves it unchanged', async () => {
  await checkFormat(directory)
  expect(await readdir(directory.path)).toEqual([])
})

it.each([
  [
    '{"format":99,"version":"9.0.0"}',
    `format 99, but version ${VERSION} reads only up to format 1. The directory is unchanged. Version "9.0.0"`
  ],
  ['{"format":"1"}', 'cannot rule out a newer format'],
  ['null', 'cannot rule out a newer format'],
  ['', 'cannot rule out a newer format']
])('does not even lock a directory with %j', async (text, problem) => {
  await writeFile(directory.format, text)
  await expect(lockDirectory(directory, 'test')).rejects.toThrow(problem)
  expect(await readdir(directory.path)).toEqual(['format.json'])
})

it('never lowers the number, and keeps unknown fields', async () => {
  await writeFile(directory.format, '{"format":1,"later":true}')
  for (const format of [3, 2]) await raiseFormat(directory, format)
  expect(JSON.parse(await readFile(directory.format, 'utf8'))).toEqual({ format: 3, later: true, version: VERSION })
})
