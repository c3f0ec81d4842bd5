import { Alias, AliasVersion, parseCid } from '@ipfs-cluster/api'
import type { Io } from '@ipfs-cluster/cli-kit'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { LocalAlias } from '../../src/local-alias.ts'
import { findSeen, recordSeen } from '../../src/get/seen.ts'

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
  const at = (host: string) => ({ local: new LocalAlias(io, [host], 'www'), path: home })
  const seenAt = async (host: string, version: string) => (await findSeen(io, at(host), aliasWith(version)))?.version
  for (const [host, version] of [
    ['one', '3-aaaaaa'],
    ['two', '9-bbbbbb']
  ] as const) {
    await recordSeen(io, at(host), aliasWith(version), { version, isDownload: true })
  }
  expect(await seenAt('one', '12-cccccc')).toBe('3-aaaaaa')
  expect(await seenAt('three', '9-dddddd')).toBeUndefined()
  expect(await seenAt('other-peer-of-two', '9-bbbbbb')).toBe('9-bbbbbb')
})
