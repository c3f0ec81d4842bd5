import { cidToText, searchKey, Time, TrashEntry } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { entriesFrom, trashPage } from '../../src/rest/listing/trash-page.ts'
import type { TrashSelection } from '../../src/rest/listing/trash-page.ts'

const ALL: TrashSelection = { search: '', since: Infinity, limit: undefined, behind: undefined }

function trashOf(entries: readonly (readonly [minutesAgo: number, name: string])[]): Parameters<typeof trashPage>[0] {
  const now = Date.now()
  return {
    async *list() {
      for (const [n, [minutes, name]] of entries.entries()) {
        const removed = Time.fromDate(new Date(now - 60_000 * minutes)).truncate()
        yield { ...TrashEntry.zero(), cid: CID.createV1(0x55, identity.digest(Uint8Array.of(n))), name, removed }
      }
    }
  }
}

it('lists each entry once, the newest first, with any size of page', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(fc.nat(3), { maxLength: 40 }), fc.integer({ min: 1, max: 9 }), async (ages, limit) => {
      const trash = trashOf(ages.map((age) => [age, '']))
      const listed: TrashEntry[] = []
      let behind: TrashSelection['behind']
      do {
        const page = await trashPage(trash, { ...ALL, limit, behind }, {})
        expect(page.total).toBe(ages.length)
        listed.push(...page.entries)
        behind = page.next
      } while (behind !== undefined)
      const times = listed.map(({ removed }) => removed.seconds)
      expect(times).toEqual(times.toSorted((a, b) => b - a))
      expect([listed.length, new Set(listed.map(({ cid }) => cidToText(cid))).size]).toEqual([ages.length, ages.length])
    }),
    { seed: 1 }
  )
})

it('selects by age, and by a name in any case and with accents in either form', async () => {
  const trash = trashOf([
    [1, 'Cafe\u0301'],
    [2, 'tea'],
    [90, 'CAFÉ']
  ])
  const names = async (selection: Partial<TrashSelection>): Promise<string[]> =>
    (await trashPage(trash, { ...ALL, ...selection }, {})).entries.map(({ name }) => name)
  expect(await names({ search: searchKey('café') })).toEqual(['Cafe\u0301', 'CAFÉ'])
  expect(await names({ since: 3600 })).toEqual(['Cafe\u0301', 'tea'])
})

it('fails a listing if a peer goes silent after the first pass', async () => {
  const trash = trashOf([
    [1, 'a'],
    [2, 'b']
  ])
  const failing: typeof trash = {
    async *list(options) {
      options?.onSilent?.('absent')
      yield* trash.list()
    }
  }
  const listAfter = async (before: typeof trash): Promise<TrashEntry[]> =>
    Array.fromAsync(entriesFrom(await trashPage(before, { ...ALL, limit: 1 }, {}), failing, ALL, {}))
  await expect(listAfter(trash)).rejects.toThrow('peer absent stopped responding')
  expect(await listAfter(failing)).toHaveLength(2)
})
