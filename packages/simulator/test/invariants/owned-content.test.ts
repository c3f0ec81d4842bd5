import { emptyPin } from '@ipfs-cluster/api'
import type { PinRequest } from '@ipfs-cluster/api'
import { blockKey, rawBlock } from '@ipfs-cluster/dag'
import { expect, it } from '@jest/globals'
import { World } from '../../src/cluster/world.ts'
import { ChangeLog } from '../../src/invariants/change-log.ts'
import { Durability } from '../../src/invariants/durability.ts'
import { OwnedContent } from '../../src/invariants/owned-content.ts'
import { OPERATOR } from '../../src/invariants/promises.ts'
import type { Write } from '../../src/invariants/promises.ts'
import { SCENARIO } from '../../src/scenario/scenario.ts'
import { serviceConfigOf } from '../../src/scenario/service-config.ts'

const { cid } = rawBlock(Uint8Array.of(0))
const MINUTE = 60_000

/** Acts out a history on three machines without peers. The operator's claim expires after a minute. */
async function actOut(history: string, trashRetention = '0s') {
  const scenario = SCENARIO.parse({ trashRetention })
  const world = new World(scenario, serviceConfigOf(scenario), {})
  const content = new OwnedContent(world, new Durability(world, new ChangeLog(world)), cid, [blockKey(cid)])
  const a = await world.addMachine()
  const b = await world.addMachine()
  const c = await world.addMachine()
  const wait = (time: number) => Object.assign(world.scheduler, { now: world.scheduler.now + time })
  function write(owner: string, kind: Write['kind'], lifetime: number, reached = [a, b, c]): void {
    const name = `v${content.writes.length}`
    const until = world.scheduler.now + lifetime
    content.end(content.begin({ owner, kind, name, origin: reached[0]!, until }), 'acknowledged')
    for (const machine of reached) content.observe(machine, { ...emptyPin(cid), name }, [])
    wait(1)
  }
  const steps: Record<string, () => unknown> = {
    request: () => write('alice', 'create', Infinity, [a, b]),
    requestAlone: () => write('alice', 'create', Infinity, [a]),
    removeRequest: () => write('alice', 'remove', 0),
    extend: () => write(OPERATOR, 'edit', Infinity, [a, b]),
    shorten: () => write(OPERATOR, 'edit', 1000, [c]),
    unpin: () => write(OPERATOR, 'remove', 0),
    unpinElsewhere: () => write(OPERATOR, 'remove', 0, [c]),
    partition: () => world.fabric.cuts.add((from, to) => (from === c.host) !== (to === c.host)),
    rollback: () => world.events.emit('directory:erased', b),
    restore: () => {
      const content = { pin: emptyPin(cid), requests: [] } as never
      world.events.emit('backup:restored', { cid: String(cid), content, origin: a, hasFailed: false })
    },
    undo: () => write('trash', 'restore', Infinity),
    wait: () => wait(2 * MINUTE),
    release: () => a.node.events.emit('unpinned', a.node.repository.unpin(String(cid))!)
  }
  a.node.repository.pin({ cid: String(cid), type: 'recursive', blocks: new Set([blockKey(cid)]) })
  write(OPERATOR, 'create', MINUTE)
  for (const step of history.split(' ')) steps[step]!()
  const verdict = world.timeline.violation ? 'a violation' : (Object.keys(world.checks.counts.exempted)[0] ?? 'correct')
  return { content, a, verdict }
}

it.each([
  ['release', 'a violation'],
  ['wait release', 'correct'],
  ['extend wait release', 'a violation'],
  ['extend shorten wait release', 'correct'],
  ['partition extend shorten wait release', 'a violation'],
  ['request wait release', 'a violation'],
  ['request unpin release', 'a violation'],
  ['request unpin removeRequest release', 'correct'],
  ['request unpinElsewhere release', 'concurrent-unpin'],
  ['requestAlone wait release', 'late-owner'],
  ['wait request release', 'late-owner'],
  ['request rollback wait release', 'late-owner']
])('judges "%s" as %s', async (history, expected) => {
  expect((await actOut(history)).verdict).toBe(expected)
})

it.each([
  ['unpin release', 'a violation'],
  ['requestAlone wait release', 'a violation'],
  ['unpin wait release', 'correct']
])('with a trash, judges "%s" as %s', async (history, expected) => {
  expect((await actOut(history, '90s')).verdict).toBe(expected)
})

it('requires the pin of a late owner to return', async () => {
  const { content, a } = await actOut('requestAlone wait release')
  expect(content.checkRequests([])).toContain('has lost the request v1')
  expect(await content.check(a, undefined, [])).toContain('v1 owns it')
})

it('requires the request, the pin and the blocks to go after the last owner', async () => {
  const { content, a } = await actOut('request removeRequest wait')
  expect(content.checkRequests([{ name: 'v1' } as PinRequest])).toContain('still has')
  expect(await content.check(a, emptyPin(cid), [])).toContain('still pinned')
  expect(await content.check(a, undefined, [])).toContain('still pins its blocks')
  a.node.repository.erase()
  expect(await content.check(a, undefined, [])).toBeUndefined()
})

it.each([
  ['unpin undo unpin', 'has no owner, but is still pinned'],
  ['unpin restore', undefined],
  ['unpin restore unpin', 'has no owner, but is still pinned']
])('lets a restore bring back a claim only until the next removal: "%s"', async (history, expected) => {
  const { content, a } = await actOut(history)
  expect(await content.check(a, emptyPin(cid), [])).toBe(expected)
})
