import { expect, it } from '@jest/globals'
import { rawBlock } from '@ipfs-cluster/dag'
import * as fc from 'fast-check'
import { findForks, orphanedBy, parentsFor } from '../../../src/operations/aliases/forks.ts'
import { History } from '../../../src/operations/aliases/history.ts'
import { withTag } from '../../../src/operations/aliases/version.ts'
import type { Version } from '../../../src/operations/aliases/version.ts'
import { DAY, idsOf, rules, version } from './versions.ts'

/** @param text - versions such as `3b<1a`, an edit with its parent, or `3b=1a`, an upload */
function history(text: string): History {
  const parse = (each: string): Version => {
    const [id = '', ...parents] = each.split(/[<=]/)
    return version(id, DAY, { isEdit: each.includes('<'), parents })
  }
  return new History(text.split(' ').map(parse), rules({}))
}

it.each([
  ['a chain of edits', '3c<2b 2b<1a 1a', ''],
  ['two edits of one version', '3c<1a 2b<1a 1a', '2b'],
  ['a branch whose start is pruned', '9c<8 7b<6a 6a<5', '7b'],
  ['an upload that has not seen an edit', '3c=1a 2b<1a 1a', '2b'],
  ['an upload that replaces an edit', '3c=2b 2b<1a 1a', ''],
  ['an upload that has lost against an edit', '3c<1a 2b=1a 1a', '2b'],
  ['such an upload after a further one', '4a=3c 3c<1a 2b=1a 1a', '2b'],
  ['two uploads, and an edit of the later one', '4a<3c 3c=1a 2b=1a 1a', ''],
  ['two equal edits', '3b<1a 2b<1a 1a', ''],
  ['a failed child', '4c<1a 3a!<2b 2b<1a 1a', '2b'],
  ['a child that has failed after its own child', '4c<3ax 3ax<2b 2b<1a 1a', '']
])('finds the forks of %s', (_, text, forks) => {
  expect(idsOf(findForks(history(text).versions))).toBe(forks)
})

it.each([
  ['laptop', 'desktop', '2b'],
  ['laptop', 'laptop', '']
])('finds the forks of concurrent snapshots from %s and %s', (earlier, later, forks) => {
  const [newest, loser, first] = history('3c=1a 2b=1a 1a').versions as [Version, Version, Version]
  expect(idsOf(findForks([withTag(newest, { source: later }), withTag(loser, { source: earlier }), first]))).toBe(forks)
})

it('keeps a fork and the last upload, however many edits follow', () => {
  expect(idsOf(history('5c<4a 4a<3c 3c<1a 2b<1a 1a').obsolete(DAY))).toBe('4a 3c')
})

it('merges a fork by a version with its content', () => {
  const { versions } = history('3c<1a 2b<1a 1a')
  expect(parentsFor(versions, versions[1]!.cid)).toEqual(['3c', '2b'])
})

it('reports exactly the edits that the newest version lacks, whatever was pruned on each side of partitions', async () => {
  const step = fc.record({ side: fc.nat(1), action: fc.constantFrom('edit', 'edit', 'upload', 'heal') })
  const property = fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
    /** The IDs of each version and of its ancestors. */
    const lineage = new Map<string, Set<string>>()
    const edits = [] as string[]
    const pruned = new Set<string>()
    let sides = [history('0'), history('0')]
    const heal = (): void => {
      const all = sides.flatMap(({ versions }) => versions).filter(({ id }) => !pruned.has(id))
      const merged = Map.groupBy(all, ({ id }) => id)
        .values()
        .map((copies) => copies.find(({ alias }) => alias.isSuperseded) ?? copies[0]!)
      sides = Array.of(new History([...merged], rules({}))).flatMap((each) => [each, each])
    }
    for (const [i, { side, action }] of steps.entries()) {
      if (action === 'heal') {
        heal()
        continue
      }
      const id = String(i + 1)
      const before = sides[side]!
      const { cid } = rawBlock(Buffer.of(i))
      const parents = parentsFor(before.versions, cid)
      lineage.set(id, new Set([id, ...parents.flatMap((parent) => [...(lineage.get(parent) ?? [])])]))
      if (action === 'edit') edits.push(id)
      const added = before.with([{ ...version(id, DAY, { isEdit: action === 'edit', parents }), cid }])
      const obsolete = added.obsolete(DAY)
      for (const each of obsolete) pruned.add(each.id)
      const marked = orphanedBy(added.versions, obsolete).map((each) => withTag(each, { isSuperseded: true }))
      sides[side] = added.with(marked).without(obsolete)
    }
    heal()
    const { versions, newest } = sides[0]!
    const isContinued = (id: string): boolean => lineage.entries().some(([other, ids]) => other !== id && ids.has(id))
    const expected = edits.filter((id) => id !== newest?.id && !isContinued(id)).reverse()
    const forks = findForks(versions)
    expect(idsOf(forks.filter(({ alias }) => alias.isEdit))).toBe(expected.join(' '))
    expect(forks.filter(({ id }) => isContinued(id))).toEqual([])
  })
  await fc.assert(property, { numRuns: 500 })
})
