import { Model } from '@ipfs-cluster/testing/merkle-crdt/history/model'
import type { ModelPeer } from '@ipfs-cluster/testing/merkle-crdt/history/model-peer'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { BaseReader } from '../../src/base/base.ts'
import { Manifest } from '../../src/base/manifest.ts'
import { additionKey, decodeAddition, nameOf, RowKind } from '../../src/base/rows.ts'
import type { Row } from '../../src/base/rows.ts'
import type { Tombstone } from '../../src/blocks/delta.ts'
import { HistoryPeers } from '../../src/history/history-peers.ts'
import { beats } from '../../src/set/merge.ts'

const HISTORIES = 12

/** Removes rows after each fold, and keeps the manifest valid. */
function dropRows(kind: RowKind, choose: (rows: Row[], peer: ModelPeer) => Promise<Row[]>): (model: Model) => void {
  return (model) => {
    model.afterFold = async (peer) => {
      const { active } = peer.replica.bases
      const rows = await choose((await Array.fromAsync(active.rows(kind))).flat(), peer)
      await active.change({ remove: rows.map(({ key }) => key) })
    }
  }
}

/** Counts an addition as revoked if a base lacks it, and if its height is within the horizon of that base. */
function revokeUpTo(horizon: (heights: number[]) => number): (model: Model) => void {
  return (model) => {
    jest.spyOn(BaseReader.prototype, 'filterRevoked').mockImplementation(async function <T extends Tombstone>(
      this: BaseReader,
      additions: readonly T[]
    ) {
      const live = await this.getMany(additions.map(additionKey))
      const height = horizon([...(await this.heads()).values()])
      return additions.filter(({ id }, i) => live[i] === undefined && model.blocks.get(id)!.delta.priority <= height)
    })
  }
}

const SHORTCUTS: Record<string, (model: Model) => unknown> = {
  'a height as the horizon': revokeUpTo((heights) => Math.max(...heights)),
  'a base that replaces the set': revokeUpTo(() => Infinity),
  'only the current value of each key': dropRows(RowKind.ADDITION, async (rows) => {
    const all = rows.map(decodeAddition)
    return rows.filter((_, i) => all.some((other) => other.key === all[i]!.key && beats(other, all[i]!)))
  }),
  'a base that is copied from the set': dropRows(RowKind.ADDITION, async (rows, peer) => {
    const live = await peer.liveAdditions()
    return rows.filter((row) => !live.includes(nameOf(row)))
  }),
  'a base without tombstones': dropRows(RowKind.TOMBSTONE, async (rows) => rows),
  'the intact part of a damaged base': () => jest.spyOn(Manifest.prototype, 'equals').mockReturnValue(true),
  'deletion without an archive': () => jest.spyOn(HistoryPeers.prototype, 'dependents').mockReturnValue([])
}

afterEach(() => void jest.restoreAllMocks())

describe('compaction', () => {
  it.each(Array.from({ length: HISTORIES }, (_, i) => i + 1))(
    'gives the uncompacted result in history %i',
    async (seed) => {
      await expect(new Model(seed).run()).resolves.toBeUndefined()
    }
  )

  it.each(Object.entries(SHORTCUTS))(
    'fails with %s',
    async (_, plant) => {
      const search = async (): Promise<void> => {
        for (let seed = 1; seed <= 500; seed++) {
          const model = new Model(seed)
          plant(model)
          await model.run()
        }
      }
      await expect(search()).rejects.toThrow(/differs from its blocks|lacks changes|is lost|has wrong heads/)
    },
    120_000
  )
})
