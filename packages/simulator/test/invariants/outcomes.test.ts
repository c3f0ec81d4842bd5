import { controlKey, emptyPin, withControl } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { blockKey, rawBlock } from '@ipfs-cluster/dag'
import { describe, expect, it } from '@jest/globals'
import { World } from '../../src/cluster/world.ts'
import { ChangeLog } from '../../src/invariants/change-log.ts'
import type { Change } from '../../src/invariants/change-log.ts'
import { Durability } from '../../src/invariants/durability.ts'
import { checkAllocations, checkPendingReplacements, checkReplaced } from '../../src/invariants/handovers.ts'
import { checkReplication } from '../../src/invariants/pinsets.ts'
import { SCENARIO } from '../../src/scenario/scenario.ts'
import { serviceConfigOf } from '../../src/scenario/service-config.ts'

const OLD = 0
const NEW = 1
const cidOf = (pin: number) => rawBlock(Uint8Array.of(pin)).cid

/** Three machines without running peers, so that a test can act out wrong outcomes. `OLD` is pinned on the first. */
async function setup() {
  const scenario = SCENARIO.parse({})
  const world = new World(scenario, serviceConfigOf(scenario), {})
  const log = new ChangeLog(world)
  const durability = new Durability(world, log)
  const a = await world.addMachine()
  const b = await world.addMachine()
  const c = await world.addMachine()
  const pinset = new Map<string, Pin>()
  const content = await durability.track(OLD, cidOf(OLD), 0)
  await durability.track(NEW, cidOf(NEW), 0)
  const wait = (time = 60_000) => Object.assign(world.scheduler, { now: world.scheduler.now + time })

  function request(kind: Change['kind'], number = OLD, fields: Partial<Pin> = {}, reached = [a, b, c]): Change {
    wait(1)
    const cid = String(cidOf(number))
    const change = log.begin(number, kind, reached[0]!)
    const placement = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [a.id] }
    const pin = { ...emptyPin(cidOf(number)), name: change.name, ...placement, ...fields }
    if (kind === 'replacement') {
      change.successor = String(cidOf(NEW))
      Object.assign(pin, {
        name: [...change.overrides].at(-1)!.name,
        metadata: withControl(pin, { replacedBy: { cid: cidOf(NEW), timesPinned: 0, timestamp: 0 } }).metadata
      })
    }
    if (kind === 'unpin') pinset.delete(cid)
    else if (kind !== 'replacement') pinset.set(cid, pin)
    for (const machine of reached)
      world.events.emit('pinset', { machine, cid, replacedBy: change.successor, ...(kind !== 'unpin' && { pin }) })
    log.acknowledge(number, change)
    return change
  }
  function store(number: number, { node } = a): void {
    const pin = { cid: String(cidOf(number)), type: 'recursive', blocks: new Set([blockKey(cidOf(number))]) } as const
    node.repository.pin(pin)
    node.events.emit('pinned', pin)
  }
  const release = ({ node } = a) => node.events.emit('unpinned', node.repository.unpin(String(cidOf(OLD)))!)
  function destroy(machine: typeof a): void {
    machine.isDestroyed = true
    world.events.emit('directory:erased', machine)
    world.events.emit('node:erasing', machine)
    machine.node.repository.erase()
    world.events.emit('node:erased', machine)
  }
  request('pin')
  store(OLD)
  return { world, log, durability, content, pinset, a, b, c, wait, request, store, release, destroy }
}

describe('durability', () => {
  it.each([
    [1000, undefined],
    [60_000, 'peer0 released the last replica of pin0 by unpinning pin0']
  ])('judges a release %d ms after an unpin and a new pin', async (delay, message) => {
    const { world, request, wait, release } = await setup()
    request('unpin')
    request('pin')
    wait(delay)
    release()
    expect(world.timeline.violation?.message).toBe(message)
    expect(Object.keys(world.checks.counts.exempted)).toEqual(message ? [] : ['concurrent-unpin'])
  })

  it('guarantees content again after a repair', async () => {
    const { durability, content, a, b, store, destroy, wait } = await setup()
    destroy(a)
    wait()
    expect(durability.isGuaranteed(content)).toBe(false)
    store(OLD, b)
    expect(durability.isGuaranteed(content)).toBe(true)
  })

  it('enforces a minimum that was raised', async () => {
    const { world, b, request, store, wait, release } = await setup()
    request('update', OLD, { replicationFactorMin: 2 })
    store(OLD, b)
    wait()
    release()
    expect(world.timeline.violation?.message).toContain('leaves 1 of 2 replicas')
  })
})

describe('surplus', () => {
  it.each([false, true])(
    'excuses an unallocated holder only if a destroyed peer was uploading: %s',
    async (isSender) => {
      const { world, log, durability, pinset, a, b, c, store, destroy } = await setup()
      durability.uploads.begin(OLD, log.begin(OLD, 'pin', isSender ? c : a))
      store(OLD, b)
      destroy(c)
      expect(checkReplication(world, durability, pinset, () => true) === undefined).toBe(isSender)
    }
  )

  it('rejects more allocations than the maximum', async () => {
    const { world, pinset, a, b, request } = await setup()
    expect(checkAllocations(world, pinset)).toBeUndefined()
    request('update', OLD, { allocations: [a.id, b.id] })
    expect(checkAllocations(world, pinset)).toContain('surplus allocations')
  })

  it('rejects an unfinished move within the replication factors', async () => {
    const { world, pinset, a, b, request, store } = await setup()
    const metadata = { 'ipfs-cluster.cid': String(cidOf(OLD)), 'ipfs-cluster.rebalance': `${a.id}:${b.id}` }
    request('update', OLD, { allocations: [a.id, b.id], replicationFactorMax: 2, metadata })
    store(OLD, b)
    expect(checkAllocations(world, pinset)).toContain('unfinished move')
  })

  it('rejects a leaving peer once the destination has the content', async () => {
    const { world, pinset, a, b, request, store } = await setup()
    request('update', OLD, { allocations: [a.id, b.id], metadata: { [controlKey('leaving')]: a.id } })
    expect(checkAllocations(world, pinset)).toBeUndefined()
    store(OLD, b)
    expect(checkAllocations(world, pinset)).toContain('leaving peers')
    expect(world.finalChecks.counts).toEqual({
      made: { surplus: 1 },
      exempted: { 'missing-replicas': 1 },
      skipped: { surplus: 1 }
    })
  })
})

describe('replacement', () => {
  it.each([
    ['replace store', ['absent']],
    ['replace', ['pinned']],
    ['replace edit store', ['absent']],
    ['replace destroy store', ['absent']],
    ['replaceAlone destroy store', ['pinned', 'absent']],
    ['repin replace store', ['absent']],
    ['replace repin store', ['pinned']],
    ['repinAlone replace store', ['pinned']],
    ['replace unpinNew', ['pinned']]
  ])('after %s, allows the old pin to be %j', async (history, expected) => {
    const { world, log, pinset, a, b, c, request, store, destroy } = await setup()
    const steps: Record<string, () => unknown> = {
      replace: () => request('replacement', OLD, {}, [c, a, b]),
      replaceAlone: () => request('replacement', OLD, {}, [c]),
      repin: () => request('pin'),
      repinAlone: () => request('pin', OLD, {}, [b]),
      edit: () => request('update'),
      unpinNew: () => request('unpin', NEW),
      store: () => store(NEW),
      destroy: () => destroy(c)
    }
    request('pin', NEW)
    for (const step of history.split(' ')) steps[step]!()
    const absent = new Map([...pinset].filter(([cid]) => cid !== String(cidOf(OLD))))
    const allowed = Object.entries({ pinned: pinset, absent }).flatMap(([name, state]) =>
      (log.check(state).next().value ?? checkReplaced(world, log, state)) ? [] : name
    )
    expect(allowed).toEqual(expected)
  })

  it('rejects an outdated version of a pin whose replacement was canceled', async () => {
    const { log, pinset, request, store } = await setup()
    const outdated = new Map(pinset)
    request('update')
    request('pin', NEW)
    request('replacement')
    store(NEW)
    request('unpin', NEW)
    expect([...log.check(pinset)]).toEqual([])
    expect(log.check(outdated).next().value).toContain('is still pin0.v0')
  })

  it('rejects a listed replacement whose new pin has its replicas', async () => {
    const { world, pinset, request, store } = await setup()
    const cluster = { replacements: () => [{ from: cidOf(OLD), to: cidOf(NEW), reason: '' }] } as Cluster
    for (const machine of world.members) machine.call = async (task) => task(cluster)
    request('pin', NEW)
    expect(await checkPendingReplacements(world, pinset)).toBeUndefined()
    store(NEW)
    expect(await checkPendingReplacements(world, pinset)).toContain('still lists')
  })
})
