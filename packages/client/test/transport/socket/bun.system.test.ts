import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect } from '@jest/globals'
import { needs, pathOf } from '../../../../../scripts/jest/needs.ts'
import { SHARED_ENV } from '../../../../lib/cli-kit/test-suites/environment.ts'

const root = join(import.meta.dirname, '../../../../..')

// The release form of ctl runs on Bun, whose test runner reads the suite as is.
needs('bun').it('keeps the contract of transports on Bun', () => {
  const suites = ['transport', 'exchange', 'proxy', 'reuse'].map((name) => join(import.meta.dirname, `${name}.test.ts`))
  const { status, stderr } = spawnSync(pathOf('bun'), ['test', '--conditions=@ipfs-cluster/source', ...suites], {
    cwd: root,
    env: SHARED_ENV,
    encoding: 'utf8'
  })
  expect(stderr).toMatch(/^ [1-9]\d* pass$/m)
  expect(stderr).toMatch(/^ 0 fail$/m)
  expect(status).toBe(0)
})
