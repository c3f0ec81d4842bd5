import { mkdir, readFile, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { RecordingLog } from '@ipfs-cluster/testing/daemon/recording-log'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { AuditWriter } from '../../src/log/audit-writer.ts'

const ALICE = { api: 'restapi', user: 'alice', address: '10.0.0.7' }
const PIN = { operation: 'pin', target: 'bafkqaaa', status: 200 }
const SECRET = 'c0ffee'.repeat(8)
const TOKEN = `ict_0123456789abcdef_${SECRET}`

let directory: string
let file: string
let log: RecordingLog

beforeEach(async () => {
  directory = await temporaryDirectory()
  file = join(directory, 'audit.log')
  log = new RecordingLog()
})
afterEach(() => removeDirectory(directory))

async function open(path: string): Promise<AuditWriter> {
  const writer = new AuditWriter({ path, log: log.forComponent() })
  await writer.start()
  return writer
}

async function events(): Promise<unknown[]> {
  return (await readFile(file, 'utf8'))
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
}

it('continues in a new file after a rotation', async () => {
  const writer = await open(file)
  await rename(file, `${file}.1`)
  writer.write(PIN, ALICE)
  await writer.stop()
  expect(await events()).toEqual([{ time: expect.any(String), ...ALICE, ...PIN }])
})

it.each([
  TOKEN,
  TOKEN.slice(0, -5),
  TOKEN.slice(4),
  TOKEN.replaceAll('_', '%5F'),
  SECRET,
  `eyJhbGci.eyJpc3Mi.${SECRET}x`
])('hides the secret in %s', async (text) => {
  const writer = await open('')
  writer.write({ operation: 'unknown', target: `/tokens/${text}`, status: 404, error: `no user "${text}"` }, ALICE)
  await writer.stop()
  expect(log.messages).toEqual([expect.not.stringContaining('c0ffee')])
})

it('counts the events that exceed its buffer', async () => {
  const writer = await open(file)
  for (let n = 0; n < 10_000; n++) writer.write({ ...PIN, target: 'x'.repeat(1000) }, ALICE)
  await writer.stop()
  expect(log.messages).toEqual([expect.stringContaining(`: ${10_000 - (await events()).length} (overflow)`)])
})

it('limits anonymous failures, but not the events of users', async () => {
  const writer = await open('')
  for (let n = 0; n < 25; n++) writer.write({ ...PIN, status: 401 }, { api: 'restapi' })
  writer.write({ ...PIN, status: 403 }, ALICE)
  await writer.stop()
  expect(log.messages.slice(10)).toEqual([expect.stringContaining('alice'), expect.stringContaining('15 (rate_limit)')])
})

it('resumes after a write error', async () => {
  const writer = await open(file)
  await removeDirectory(directory)
  writer.write(PIN, ALICE)
  await log.logged(/cannot write the audit log/)
  await mkdir(directory)
  writer.write(PIN, ALICE)
  await writer.stop()
  expect(await events()).toHaveLength(1)
  expect(log.messages.at(-1)).toContain('1 (write_error)')
})

it('fails to start if the file is not writable', async () => {
  await expect(open(directory)).rejects.toThrow('access.audit_log')
})
