import { appendFile, mkdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { DenylistFiles } from '@ipfs-cluster/denylist'
import { nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { Denials } from '../../../src/access/denylist/index.ts'
import { Records } from '../../../src/consensus/records/index.ts'

const A = CID.parse('bafkqaalb')
const B = CID.parse('bafkqaalc')
let directory: string
let mirror: string
let heads: string | undefined
let services: Startable[]

/** Starts with empty records, as after the loss of their database. */
async function start(): Promise<{ denials: Denials; records: Records }> {
  await stopAll(services)
  const datastore = memoryDatastore()
  const mark = {
    read: () => heads,
    write(text: string): void {
      heads = text
    }
  }
  const records = new Records({ datastore, logger: nullLogger, mark })
  const denials = new Denials({ records, log: nullLogger.forComponent('test') }, { mirror })
  services = [datastore, records, denials]
  await startAll(services)
  return { denials, records }
}

/** The CIDs that a starting IPFS node would deny. */
async function mirrored(): Promise<CID[]> {
  const files = new DenylistFiles({ directories: [], independentFile: mirror })
  await files.start()
  await files.stop()
  return [A, B].filter((cid) => files.denies(cid))
}

beforeEach(async () => {
  directory = await temporaryDirectory()
  ;[mirror, heads, services] = [join(directory, 'cluster.deny'), undefined, []]
})

afterEach(async () => {
  await stopAll(services)
  await removeDirectory(directory)
})

it('writes each change before it is acknowledged', async () => {
  const { denials } = await start()
  await expect(readFile(mirror)).rejects.toMatchObject({ code: 'ENOENT' })
  await Promise.all([denials.add(A, ''), denials.add(B, '')])
  expect(await mirrored()).toEqual([A, B])
  await denials.remove(A)
  expect(await mirrored()).toEqual([B])
})

it('reports a failed write, and writes the entries later', async () => {
  const { denials } = await start()
  await mkdir(mirror)
  await denials.add(A, '')
  expect(denials.hasProblem).toBe(true)
  await rm(mirror, { recursive: true })
  await denials.add(B, '')
  expect([await mirrored(), denials.hasProblem]).toEqual([[A, B], false])
})

it('keeps lost entries in force, and exports nothing, until the loss is accepted', async () => {
  await (await start()).denials.add(A, '')
  await stopAll(services.splice(0))
  await appendFile(mirror, '/ipfs/f01')
  const { denials, records } = await start()
  await denials.add(B, '')
  expect(await mirrored()).toEqual([A, B])
  await expect(denials.export().next()).rejects.toMatchObject({ code: 'ERR_RECORDS_INCOMPLETE' })
  await records.giveUpUnavailable()
  await denials.add(B, '')
  expect(await mirrored()).toEqual([B])
})
