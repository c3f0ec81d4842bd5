import { readdirSync, writeFileSync } from 'node:fs'
import { expect, it } from '@jest/globals'
import { runHere } from './run-here.ts'
import { temporaryFollower } from './temporary.ts'

it.each(['info', 'list', 'run', 'leave --force'])('%s refuses a directory of a newer format', async (command) => {
  await using place = await temporaryFollower()
  const env = { IPFS_CLUSTER_PATH: place.root }
  expect(await runHere(['friends', 'init', 'http://127.0.0.1:1/'], env)).toMatchObject({ status: 0 })
  writeFileSync(place.directory.format, '{"format":99,"version":"9.0.0"}')
  const before = readdirSync(place.directory.path)

  const { status, stdout, stderr } = await runHere(['friends', ...command.split(' ')], env)
  expect(status).toBe(1)
  expect(stdout + stderr).toMatch(/has format 99, but version 1\.1\.6\+ts\..*"9\.0\.0"/)
  expect(stdout + stderr).not.toContain('creating datastore')
  expect(readdirSync(place.directory.path)).toEqual(before)
})
