import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { runProgram } from '../harness/process.ts'
import { until } from '../harness/until.ts'

const HOOK = new URL('../harness/programs/offline-compliance.ts', import.meta.url).href

needs('pinning-service-compliance').describe('the compliance suite of the Pinning Service API', () => {
  const served = new ServedPeer()

  it('passes with the token of a user', async () => {
    using directory = temporaryDirectory()
    const suite = pathOf('pinning-service-compliance')
    const user = await served.user()
    await until(async () => served.cluster.metrics.latest('ping').some(({ value }) => value.includes('/dns4/')))
    const { stdout, stderr } = await runProgram(
      process.execPath,
      ['--import', HOOK, suite, '-s', user.url('pinsvc'), user.token],
      {
        cwd: directory.path,
        env: { SPEC_FILE: pathOf('pinning-service-spec') }
      }
    )
    expect(stdout + stderr).not.toMatch(/❌|Problem running|Caught exception/)
    const results: unknown = JSON.parse(await readFile(join(directory.path, '127.0.0.1.json'), 'utf8'))
    expect(results).toMatchObject({ passed: 9, failed: 0 })
    expect((await user.rest('GET /requests')).lines).toEqual([])
  })
})
