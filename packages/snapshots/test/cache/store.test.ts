import { readdirSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { CacheStore } from '../../src/cache/store.ts'

const YEAR = 365 * 86_400_000

let directory = ''
let cache = ''

beforeEach(async () => {
  directory = await temporaryDirectory()
  cache = join(directory, 'cache')
  using store = new CacheStore(cache, 'first')
  store.set('key', 'value')
})

afterEach(async () => {
  jest.restoreAllMocks()
  await removeDirectory(directory)
})

/** Opens another store, which removes the unused ones. @returns the value that the first store has afterwards */
function valueAfterCleanup(): string | undefined {
  using _second = new CacheStore(cache, 'second')
  using first = new CacheStore(cache, 'first')
  return first.get('key')
}

it('removes a store that has long been unused', () => {
  for (const name of readdirSync(cache)) utimesSync(join(cache, name), 1000, 1000)
  expect(valueAfterCleanup()).toBeUndefined()
})

it('keeps a store if the clock of the process is ahead of the file system', () => {
  const later = Date.now() + YEAR
  jest.spyOn(Date, 'now').mockReturnValue(later)
  expect(valueAfterCleanup()).toBe('value')
})
