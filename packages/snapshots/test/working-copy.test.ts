import { Alias, AliasVersion, parseCid } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import { expect, it } from '@jest/globals'
import { memoryRecords } from '../src/run/record-store.ts'
import { Session } from '../src/run/session.ts'
import { WorkingCopy } from '../src/run/working-copy.ts'

const CID = 'bafkqaalb'

function aliasWith(version: string): Alias {
  return { ...Alias.zero(), name: 'www', versions: [{ ...AliasVersion.zero(), version, cid: parseCid(CID) }] }
}

it('keeps two clusters apart, and recognizes a cluster at another address', async () => {
  const store = memoryRecords()
  const at = (host: string) =>
    new WorkingCopy(new Session({} as ClusterClient, { records: { ...store, hosts: [host] } }), '/www')
  const seenAt = async (host: string, version: string) => (await at(host).find(aliasWith(version)))?.version
  for (const [host, version] of [
    ['one', '3-aaaaaa'],
    ['two', '9-bbbbbb']
  ] as const) {
    await at(host).record(aliasWith(version), { version, isDownload: true })
  }
  expect(await seenAt('one', '12-cccccc')).toBe('3-aaaaaa')
  expect(await seenAt('three', '9-dddddd')).toBeUndefined()
  expect(await seenAt('other-peer-of-two', '9-bbbbbb')).toBe('9-bbbbbb')
})
