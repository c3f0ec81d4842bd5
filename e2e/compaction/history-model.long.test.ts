import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, it } from '@jest/globals'

const RUNNER = fileURLToPath(new URL('../harness/programs/history-model.ts', import.meta.url))

it('compaction gives the uncompacted result in 10,000 random histories', async () => {
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--conditions=@ipfs-cluster/source',
    RUNNER,
    '1',
    '10000'
  ])
  expect(stdout).toBe('0 of 10000 histories failed\n')
}, 3_600_000)
