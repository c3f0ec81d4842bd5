import { ModelPeer } from '@ipfs-cluster/testing/merkle-crdt/history/model-peer'
import { beforeEach, expect, it } from '@jest/globals'
import { RowKind } from '../../src/base/rows.ts'
import type { Row } from '../../src/base/rows.ts'
import { receiveBase, sendBase } from '../../src/history/transfer.ts'
import { applyChanges } from '../../src/set/changes.ts'
import type { BaseChunk, BaseRequest } from '../../src/sync/interface.ts'

const ENTRIES = 150
const sender = new ModelPeer('a', 'compacting', () => [])
const receiver = new ModelPeer('b', 'compacting', () => [])

async function addAndCompact(keys: readonly string[]): Promise<void> {
  await sender.replica.update((tx) =>
    applyChanges(
      tx,
      keys.map((key) => ({ type: 'put', key, value: Buffer.from(key) }))
    )
  )
  await sender.history.compact()
}

/** Transfers the base, with a change to each chunk of rows. Returns the number of additions that were sent. */
async function transfer(
  change: (rows: readonly Row[], sent: number) => readonly Row[] = (rows) => rows
): Promise<number> {
  let sent = 0
  await receiveBase(receiver, async function* (request: BaseRequest): AsyncGenerator<BaseChunk> {
    for await (const chunk of sendBase(sender, request)) {
      yield chunk.manifest === undefined ? { rows: change(chunk.rows, sent) } : chunk
      sent += chunk.rows.filter(({ key }) => key.startsWith(RowKind.ADDITION)).length
    }
  })
  return sent
}

function breakAfterFirst(rows: readonly Row[], sent: number): readonly Row[] {
  if (sent > 0) throw new Error('the stream broke')
  return rows
}

beforeEach(async () => {
  await Promise.all([sender.restore([]), receiver.restore([])])
  await addAndCompact(Array.from({ length: ENTRIES }, (_, i) => `key ${i}`))
})

it('resumes after a restart', async () => {
  await expect(transfer(breakAfterFirst)).rejects.toThrow('the stream broke')
  await receiver.restart()
  expect(await transfer()).toBeLessThan(ENTRIES)
  expect(await receiver.replica.bases.staged.manifest()).toMatchObject({ additions: ENTRIES, blocks: 1 })
})

it('transfers unusual keys', async () => {
  const keys = ['', 'a/b', '\0', '\n', '\uffff', '\u{1f600}', 'k'.repeat(100_000)]
  await addAndCompact(keys)
  expect(await transfer()).toBe(ENTRIES + keys.length)
})

it('starts again if the last key does not fit into a request', async () => {
  await addAndCompact(['a'.repeat(300_000)])
  const breakAfterLong = (rows: readonly Row[], sent: number): readonly Row[] => breakAfterFirst(rows.slice(0, 1), sent)
  await expect(transfer(breakAfterLong)).rejects.toThrow('the stream broke')
  expect(await transfer()).toBe(ENTRIES + 1)
})

it('starts again if the base has changed', async () => {
  await expect(transfer(breakAfterFirst)).rejects.toThrow('the stream broke')
  await addAndCompact(['another'])
  expect(await transfer()).toBe(ENTRIES + 1)
})

it.each<[string, (rows: readonly Row[]) => readonly Row[], string]>([
  ['a lost row', (rows) => rows.slice(1), 'does not match its checksum'],
  [
    'swapped values',
    ([a, b, ...rest]) => [{ ...a!, value: b!.value }, { ...b!, value: a!.value }, ...rest],
    'does not match its checksum'
  ],
  ['repeated rows', (rows) => [...rows, ...rows, ...rows], 'has unsorted rows'],
  [
    'enlarged values',
    (rows) => rows.map((row) => ({ ...row, value: Buffer.alloc(1000) })),
    'is larger than its manifest'
  ],
  ['an unknown key', (rows) => rows.map((row) => ({ ...row, key: '../manifest' })), 'has a malformed row'],
  [
    'a value without a height',
    (rows) => rows.map((row) => ({ ...row, value: Buffer.of(0xff) })),
    'has a malformed row'
  ],
  ['an empty chunk', () => [], 'has an empty chunk']
])('discards a base with %s', async (_, change, message) => {
  await expect(transfer(change)).rejects.toThrow(message)
  expect(await receiver.entries(receiver.replica.bases.staged.prefix)).toEqual([])
  expect(await transfer()).toBe(ENTRIES)
})
