import { Alias, AliasVersion, parseCid } from '@ipfs-cluster/api'
import type { Io } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { removeDirectory, temporaryDirectory } from '../../../lib/runtime/test/helpers/temp-directory.ts'
import { LocalAlias } from '../../src/local-alias.ts'
import { recordSeen, seenVersion } from '../../src/alias/seen.ts'

const CID = 'bafkqaalb'

let home = ''

beforeEach(async () => {
  home = await temporaryDirectory()
})
afterEach(() => removeDirectory(home))

function aliasWith(version: string): Alias {
  return { ...Alias.zero(), name: 'www', versions: [{ ...AliasVersion.zero(), version, cid: parseCid(CID) }] }
}

it('keeps two clusters apart, and recognizes a cluster at another address', async () => {
  const io = { env: { HOME: home } } as unknown as Io
  const at = (host: string) => ({ local: new LocalAlias(io, [host], 'www'), paths: [home] })
  for (const [host, version] of [
    ['one', '3-aaaaaa'],
    ['two', '9-bbbbbb']
  ] as const) {
    const client = { aliases: { get: async () => aliasWith(version) } } as unknown as ClusterClient
    await recordSeen(client, io, at(host), CID)
  }
  expect(await seenVersion(io, at('one'), aliasWith('12-cccccc'))).toBe('3-aaaaaa')
  expect(await seenVersion(io, at('three'), aliasWith('9-dddddd'))).toBe('none')
  expect(await seenVersion(io, at('other-peer-of-two'), aliasWith('9-bbbbbb'))).toBe('9-bbbbbb')
})
