import { writeFile } from 'node:fs/promises'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { defaultServiceConfig, peerDirectory } from '@ipfs-cluster/config'
import type { PeerDirectory } from '@ipfs-cluster/config'
import { nullLogger } from '@ipfs-cluster/runtime'
import { StoreGuard, warnIfReplaced } from '../src/index.ts'

const A = '12D3KooWA768LzHMatxkjD1f9DrYW375GZJr6MHPCNEdDtHeTNRt'
const B = '12D3KooWHVXoJnv2ifmr9K6LWwJPXxkfvzZRHzjiTZMvybeTnwPy'
const C = '12D3KooWKmHBwzDQUeKJhWjDEuDmvwCApkFrFRLWRuqmCCPT2eSG'

type Published = readonly [name: string, trusted: '*' | string[]]

let directory: PeerDirectory
beforeEach(async () => {
  directory = peerDirectory(await temporaryDirectory())
})
afterEach(() => removeDirectory(directory.path))

/** Each configuration has a new secret. */
function configOf([clusterName, trustedPeers]: Published): ReturnType<typeof defaultServiceConfig> {
  const config = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb' })
  Object.assign(config.consensus.crdt!, { clusterName, trustedPeers })
  return config
}

async function warnsAtStart(published: Published): Promise<boolean> {
  let hasWarned = false
  const warn = (): void => {
    hasWarned = true
  }
  const log = { ...nullLogger.forComponent(''), warn }
  await warnIfReplaced({ config: configOf(published), directory }, log)
  return hasWarned
}

it.each<[string, Published[], boolean]>([
  [
    'another name',
    [
      ['a', [A]],
      ['b', [A]]
    ],
    true
  ],
  [
    'no common peer',
    [
      ['a', [A]],
      ['a', [B]]
    ],
    true
  ],
  [
    'no common peer after a wildcard',
    [
      ['a', [A]],
      ['a', '*'],
      ['a', []],
      ['a', [B]]
    ],
    true
  ],
  [
    'a gradual change of peers',
    [
      ['a', [A]],
      ['a', [A, B]],
      ['a', [B, C]]
    ],
    false
  ],
  [
    'a first list',
    [
      ['a', '*'],
      ['a', [B]]
    ],
    false
  ]
])('takes %s for a replaced cluster: %j, %s', async (_, history, expected) => {
  for (const published of history.slice(0, -1)) expect(await warnsAtStart(published)).toBe(false)
  expect([await warnsAtStart(history.at(-1)!), await warnsAtStart(history.at(-1)!)]).toEqual([expected, expected])
})

it('accepts a peer that the cluster has trusted meanwhile', async () => {
  await warnsAtStart(['a', [A]])
  await writeFile(directory.facts, JSON.stringify({ trusted: [A, B] }))
  expect(await warnsAtStart(['a', [B]])).toBe(false)
})

it('stops warning once the pinset is deleted', async () => {
  await warnsAtStart(['a', [A]])
  await (await StoreGuard.open({ config: configOf(['b', [B]]), directory })).forgetPinset()
  expect(await warnsAtStart(['b', [B]])).toBe(false)
})
