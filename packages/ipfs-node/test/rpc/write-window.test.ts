import { setImmediate } from 'node:timers/promises'
import { expect, it } from '@jest/globals'
import { WriteWindow } from '../../src/rpc/write-window.ts'

it.each([
  [100, 512],
  [256 << 10, 16],
  [2 << 20, 2]
])('lets writes of %i bytes run until %i are pending', async (size, expected) => {
  const window = new WriteWindow()
  const disk = Promise.withResolvers<void>()
  let added = 0
  const adding = (async () => {
    for (; added < 2000; added++) await window.add(disk.promise, size)
  })()
  await setImmediate()
  expect(added).toBe(expected)
  disk.resolve()
  await adding
  await window.end()
})
