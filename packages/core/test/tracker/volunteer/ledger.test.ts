import { memoryDatastore, OWN_PREFIX } from '@ipfs-cluster/datastore'
import { expect, it } from '@jest/globals'
import { ShareLedger } from '../../../src/tracker/volunteer/ledger.ts'

const ENTRY = { cid: 'bafkqaalb', kind: 'shared', needsSafeRelease: false }

it.each<[string, unknown]>([
  ['header', '{'],
  ['header', null],
  ['header', { salt: 'a', threshold: 2, isImported: true }],
  ['skipped/a', -1],
  ['pins/shared/a', { ...ENTRY, cid: 'a' }],
  ['pins/shared/a', { ...ENTRY, kind: 'other' }],
  ['pins/shared/a', { ...ENTRY, bytes: '1' }],
  ['pins/shared/a', { ...ENTRY, needsSafeRelease: undefined }]
])('refuses the key %s with the value %j', async (key, value) => {
  const datastore = memoryDatastore()
  await datastore.open()
  const text = typeof value === 'string' ? value : JSON.stringify(value)
  await datastore.batch([{ type: 'put', key: `${OWN_PREFIX}/volunteer/${key}`, value: Buffer.from(text) }])
  await expect(new ShareLedger(datastore, 'peer').load()).rejects.toMatchObject({ code: 'ERR_BAD_ENCODING' })
})
