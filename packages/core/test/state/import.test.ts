import { expect, it } from '@jest/globals'
import { decodePin } from '../../src/state/codec/index.ts'
import { importState } from '../../src/state/import.ts'

const cid = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'
const FACTORS = { replication_factor_min: -1, replication_factor_max: -1 }

async function imported(line: object): Promise<string[]> {
  const pins: string[] = []
  await importState(ReadableStream.from([JSON.stringify({ cid, ...line })]), {
    async replaceAll(batches) {
      for await (const batch of batches)
        pins.push(...batch.map(({ value }) => decodePin(value)).map(({ type, maxDepth }) => `${type} ${maxDepth}`))
    }
  })
  return pins
}

it.each<[object, string]>([
  [FACTORS, 'pin -1'],
  [{ ...FACTORS, name: '', allocations: [], type: null }, 'pin -1'],
  [{ ...FACTORS, mode: 'direct' }, 'pin 0'],
  [{ ...FACTORS, type: 'pin' }, 'pin -1'],
  [{ ...FACTORS, type: 'pin', max_depth: 0 }, 'pin 0'],
  [{ ...FACTORS, type: 'meta-pin', max_depth: 0 }, 'meta-pin 0'],
  [{ ...FACTORS, type: 'bad-type', max_depth: 0 }, 'bad-type 0']
])('imports %j with the type and depth %s', async (line, expected) => {
  expect(await imported(line)).toEqual([expected])
})

it.each<object>([{}, { name: 'site' }, { replication_factor_min: 1 }, { type: '' }, { ...FACTORS, type: 'recursive' }])(
  'refuses %j, and points to pin import',
  async (line) => {
    await expect(imported(line)).rejects.toThrow(/^line 1 is not a pin: .* type.*"ipfs-cluster-ctl pin import /)
  }
)
