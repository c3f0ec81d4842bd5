import { expect, it } from '@jest/globals'
import { cannedPeer } from '../canned-peer.ts'
import { run } from '../run.ts'

const GO_PEER = '12D3KooWMAWNNLgRRsWu5Ah4hd6ecnoWGg78kCGpHaY7UAAJiLrF'

it('state history shows both sets and their problems', async () => {
  const history = {
    pinset: { keep: '1h0m0s', pruned: true, base_changes: 7, stranded: [GO_PEER] },
    records: { keep: 'all', join_error: 'the disk is full' }
  }
  await using peer = await cannedPeer((request) => ({
    document: request === 'GET /version' ? { version: '1.1.6+ts.0.1.0' } : { state: 'complete', history }
  }))
  const words = ['--host', peer.host, 'state', 'history']
  const { stdout } = await run(words)
  expect(stdout).toMatch(/pinset +1h0m0s +pruned +7 .*\nrecords +all +full/)
  expect(stdout).toContain(`pinset: the Go peer ${GO_PEER} cannot fetch old changes\nrecords: the disk is full\n`)
  expect(JSON.parse((await run(['--enc', 'json', ...words])).stdout)).toMatchObject(history)
})
