import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterFacts } from '@ipfs-cluster/api'
import { OTHER_PEER, PEER } from '@ipfs-cluster/testing/peers'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { loadFacts, saveFacts } from '../../src/index.ts'

let directory = ''

beforeEach(async () => {
  directory = await temporaryDirectory()
})
afterEach(() => removeDirectory(directory))

it('adds the revoked peers to the facts, with or without their file', async () => {
  const path = join(directory, 'facts.json')
  await writeFile(join(directory, 'revoked_peers'), `# stolen\n\n${PEER} # laptop\n`)
  expect((await loadFacts(path)).revoked).toEqual([PEER])
  await saveFacts(path, { ...ClusterFacts.zero(), revoked: [OTHER_PEER, PEER] })
  expect((await loadFacts(path)).revoked).toEqual([OTHER_PEER, PEER])
})

it('refuses a line that is no peer ID', async () => {
  await writeFile(join(directory, 'revoked_peers'), `${PEER}\nlaptop\n`)
  await expect(loadFacts(join(directory, 'facts.json'))).rejects.toThrow(/line 2 of .*revoked_peers is not a peer ID/)
})
