import { until } from '@ipfs-cluster/testing/until'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { membersWithout, RemovalDetector } from '../src/removal-detector.ts'

/** Knowledge of the server `x`. */
const known = (members: readonly string[], newer = ''): Parameters<typeof membersWithout>[0] => ({
  peerId: 'x',
  members,
  isInNewerCluster: (peer) => peer === newer
})

it('most members of a configuration have to report it', () => {
  const three = known(['a', 'b', 'x'])
  const answers = (lists: Record<string, string[]>): ReadonlyMap<string, string[]> => new Map(Object.entries(lists))
  expect(membersWithout(three, answers({ a: ['b', 'a'], b: ['a', 'b'] }))).toBe('a,b')
  expect(membersWithout(three, answers({ a: ['a', 'b', 'c'], b: ['a', 'b', 'c'], c: [] }))).toBe('a,b,c')
  expect(membersWithout(three, answers({ a: ['a', 'b', 'c'], b: ['a', 'b', 'x'], c: [] }))).toBeUndefined()
  expect(membersWithout(three, answers({ a: ['a', 'b'], b: [] }))).toBeUndefined()
  expect(membersWithout(three, answers({ a: [], b: [] }))).toBeUndefined()
  // A server that is not a member itself proves nothing.
  expect(membersWithout(three, answers({ old: ['a', 'b'], a: ['a', 'b', 'x'], b: ['a', 'b', 'x'] }))).toBeUndefined()
})

it('a cluster founded by a single member proves nothing, unless it was forced from the one of this peer', () => {
  const answers = new Map([
    ['a', []],
    ['b', ['b']]
  ])
  expect(membersWithout(known(['a', 'b', 'x']), answers)).toBeUndefined()
  expect(membersWithout(known(['b', 'x']), answers)).toBeUndefined()
  expect(membersWithout(known(['a', 'b', 'x'], 'b'), answers)).toBe('b')
})

it('a voter never believes that it was removed, however far the others are behind', async () => {
  const toggles = fc.array(fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f'), { maxLength: 8 })
  const behind = fc.array(fc.nat(20), { minLength: 6, maxLength: 6 })
  await fc.assert(
    fc.property(toggles, toggles, behind, fc.subarray([...'abcdef']), (before, after, seen, wiped) => {
      // Successive configurations differ by one server, and `x` is a member from some index on.
      const history = [['a', 'b', 'c']]
      const change = (server: string): void => {
        const last = history.at(-1) ?? []
        const next = last.includes(server) ? last.filter((each) => each !== server) : [...last, server].sort()
        if (next.length > 0) history.push(next)
      }
      for (const server of [...before, 'x', ...after]) change(server)
      // Each of them was committed, so a majority of its members has it.
      const newest = history.length - 1
      const views = new Map([...'abcdef'].map((server, i) => [server, Math.min(seen[i] ?? 0, newest)]))
      views.set('x', newest)
      for (const [i, members] of history.entries()) {
        for (const member of members) {
          if (members.filter((each) => (views.get(each) ?? 0) >= i).length > members.length / 2) break
          views.set(member, newest)
        }
      }
      views.delete('x')
      const answers = new Map([...views].map(([server, i]) => [server, history[i] ?? []]))
      // Each of these has started its own cluster.
      for (const server of wiped) answers.set(server, [server])
      expect(membersWithout(known(history[newest] ?? []), answers)).toBeUndefined()
    })
  )
})

it('responses must be stable for a while, and reported members are asked as well', async () => {
  let members = ['b', 'c']
  const asked = new Set<string>()
  const ask = async (peer: string): Promise<readonly string[]> => {
    asked.add(peer)
    if (peer === 'a') throw new Error('it is gone')
    return members
  }
  const disowned = new RemovalDetector({ ...known([]), ask, settleTime: 50 })
  expect(await disowned.check(['a', 'b', 'x'])).toBe(false)
  expect(asked).toEqual(new Set(['a', 'b', 'c']))
  members = ['b', 'd']
  const changedAt = performance.now()
  await until('it is sure', async () => disowned.check(['a', 'b', 'x']))
  expect(performance.now() - changedAt).toBeGreaterThanOrEqual(50)
  members = ['b', 'x']
  expect(await disowned.check(['a', 'b', 'x'])).toBe(false)
})
