import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { expect, it } from '@jest/globals'
import { run } from '../run.ts'

it('state accept-loss skips the missing changes only with --force', async () => {
  await using peer = await cannedPeer((request) => ({
    document: request === 'GET /version' ? { version: '1.1.6+ts.0.1.0' } : { state: 'complete' }
  }))
  const words = ['--host', peer.host, 'state', 'accept-loss']
  expect(await run(words)).toMatchObject({ status: 1, stderr: expect.stringContaining('--force') })
  expect(peer.requests).toEqual([])
  expect(await run([...words, '--force'])).toMatchObject({ status: 0, stdout: expect.stringContaining('complete') })
  expect(peer.requests).toContain('DELETE /sync/missing')
  expect(JSON.parse((await run(['--enc', 'json', ...words, '--force'])).stdout)).toMatchObject({ state: 'complete' })
})

it('state accept-loss reports changes that are still being fetched', async () => {
  await using peer = await cannedPeer((request) => ({
    document: request === 'GET /version' ? { version: '1.1.6+ts.0.1.0' } : { state: 'syncing', missing: 1 }
  }))
  expect((await run(['--host', peer.host, 'state', 'accept-loss', '--force'])).stdout).toContain('has not skipped')
})
