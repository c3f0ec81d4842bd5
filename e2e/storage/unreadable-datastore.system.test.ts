import { expect, it } from '@jest/globals'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { TestCluster } from '../harness/cluster.ts'
import { untilPinsetsMatch, pinMany } from '../harness/pins.ts'

it('a peer with an unreadable Go datastore becomes ready after syncing from another peer', async () => {
  await using cluster = new TestCluster()
  const other = await cluster.make()
  const peer = await cluster.make(undefined, { init: ['--datastore', 'pebble'] })
  const directory = join(peer.directory, 'peer')
  mkdirSync(join(directory, 'pebble'))
  writeFileSync(join(directory, 'pebble', '000001.sst'), 'data')

  await peer.start('rest')
  await peer.daemon.waitFor(/NOT READY, waiting to sync the pinset from another peer/)
  expect(peer.daemon.stderr).not.toContain('is READY')
  await peer.stop()

  await other.start()
  const cids = await pinMany(other, 'pinned by others', 20)
  await cluster.join(peer)
  await untilPinsetsMatch(cluster.peers, cids, 20_000)
  await peer.stop()
  await cluster.join(peer)
  await untilPinsetsMatch(cluster.peers, cids, 20_000)
  expect(readdirSync(directory)).toEqual(expect.arrayContaining(['leveldb', 'pebble']))
  expect(readdirSync(directory)).not.toContain('leveldb.incomplete')
  expect(readFileSync(join(directory, 'service.json'), 'utf8')).toContain('"leveldb"')
})
