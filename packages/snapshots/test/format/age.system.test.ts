import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect } from '@jest/globals'
import { needs, pathOf } from '../../../../scripts/jest/needs.ts'
import { SHARED_ENV } from '../../../lib/cli-kit/test-suites/environment.ts'

// The executable of ctl runs on Bun, which has its own implementation of the cipher.
needs('bun').it('passes the age test vectors on Bun', () => {
  const words = ['test', '--conditions=@ipfs-cluster/source', '--timeout=60000']
  const { status, stderr } = spawnSync(pathOf('bun'), [...words, join(import.meta.dirname, 'age.test.ts')], {
    cwd: join(import.meta.dirname, '../../../..'),
    env: SHARED_ENV,
    encoding: 'utf8'
  })
  expect(stderr).toMatch(/^ [1-9]\d+ pass$/m)
  expect(stderr).toMatch(/^ 0 fail$/m)
  expect(status).toBe(0)
})
