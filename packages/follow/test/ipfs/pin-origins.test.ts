import { cp, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { nullLogger } from '@ipfs-cluster/runtime'
import { unpackFixtures } from '../../../lib/go-datastores/test-suites/fixtures.ts'
import { exists } from '../../src/files.ts'
import { beginTakeover, finishTakeover, PinOrigins } from '../../src/ipfs/pin-origins.ts'
import { storedPinset } from '../../src/pinset/stored.ts'
import { baseConfig } from '../../src/settings.ts'
import { followerConfig } from '../../src/template/follower-config.ts'
import { temporaryFollower } from '../temporary.ts'

it('records the pins of a Go follower with Pebble, also if the first start was interrupted', async () => {
  using fixtures = await unpackFixtures('pebble-24')
  await using place = await temporaryFollower()
  const { directory } = place
  await cp(fixtures.get('pebble-24').location, join(directory.path, 'pebble'), { recursive: true })
  await beginTakeover(directory)
  await writeFile(directory.record, '{}')

  await beginTakeover(directory)
  await using origins = new PinOrigins(directory)
  const config = followerConfig(baseConfig(), { directory, env: {} })
  const log = nullLogger.forComponent('x')
  await finishTakeover({ config, directory, source: 'http://127.0.0.1:1', peerId: 'follower', origins, log })
  const pins = await Array.fromAsync(storedPinset(join(directory.path, 'leveldb'), 'follower'))
  const shared = pins.filter((pin) => pin.replicationFactorMin === -1)
  const kinds = await Promise.all(shared.map(async ({ cid }) => (await origins.get(cid))?.kind))
  expect(new Set(kinds)).toEqual(new Set(['go']))

  await beginTakeover(directory)
  expect(await exists(directory.takeover)).toBe(false)
})
