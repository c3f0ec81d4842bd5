import { expect, it } from '@jest/globals'
import { nullLogger } from '@ipfs-cluster/runtime'
import { DEFAULT_TEXTS } from '../../src/log-texts.ts'
import { LossDetector } from '../../src/set/loss-detector.ts'
import type { LossDetectorInit } from '../../src/set/loss-detector.ts'

it('logs once that a reported loss has ended', async () => {
  const lines: string[] = []
  const keep = (line: string): void => void lines.push(line)
  const replica = { size: 1, mustRepair: true, heads: { ids: (): string[] => [] }, missing: new Set<string>() }
  const detector = new LossDetector({
    replica: replica as unknown as LossDetectorInit['replica'],
    texts: DEFAULT_TEXTS,
    log: { ...nullLogger.forComponent('crdt'), error: keep, info: keep }
  })
  await detector.detect({ size: 3 })
  detector.report()
  for (const size of [2, 3, 4, 2]) {
    replica.size = size
    detector.record(false)
  }
  detector.report()
  expect(lines).toEqual([
    expect.stringContaining('1 of 3 entries are left'),
    expect.stringContaining('2 entries were lost'),
    'the number of entries has recovered: 3 now, and 3 before the datastore was damaged'
  ])
})
