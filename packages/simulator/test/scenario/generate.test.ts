import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { stepsOf } from '../../src/scenario/generate.ts'
import { SCENARIO } from '../../src/scenario/scenario.ts'
import { FAULT_KINDS, REQUEST_KINDS } from '../../src/scenario/steps.ts'

const scenarios = fc
  .record({
    seed: fc.nat(),
    peers: fc.integer({ min: 1, max: 7 }),
    duration: fc.constantFrom('1s', '90s', '2h'),
    pins: fc.nat(5),
    changes: fc.nat(30),
    faults: fc.nat(30)
  })
  .map((settings) => SCENARIO.parse(settings))

it('generates reproducible, sorted steps within the duration and the cluster', async () => {
  await fc.assert(
    fc.property(scenarios, (scenario) => {
      const steps = stepsOf(scenario)
      expect(stepsOf(scenario)).toEqual(steps.toSorted((a, b) => a.at - b.at))
      expect(steps.length).toBeGreaterThanOrEqual(scenario.pins + scenario.changes + scenario.faults)
      expect(steps.filter(({ at, peer }) => at < 0 || at > scenario.duration || peer >= scenario.peers)).toEqual([])
    })
  )
})

it('erases the disks of only a minority of the peers', async () => {
  await fc.assert(
    fc.property(scenarios, (scenario) => {
      const losses = stepsOf(scenario).filter((step) => step.do === 'destroy' || step.do === 'disk-loss')
      expect(losses.length).toBeLessThan(scenario.peers / 2)
    })
  )
})

it('generates every kind of step, unless the scenario selects some', () => {
  const kindsOf = (settings: object): Set<string> =>
    new Set(stepsOf(SCENARIO.parse({ peers: 50, pins: 1, changes: 200, faults: 300, ...settings })).map((s) => s.do))
  expect(kindsOf({})).toEqual(new Set([...REQUEST_KINDS, ...FAULT_KINDS]))
  expect(kindsOf({ changeKinds: ['unpin'], faultKinds: ['partition'] })).toEqual(new Set(['pin', 'unpin', 'partition']))
})

it('makes a separated peer reallocate pins after the metrics of the others have expired', () => {
  const steps = stepsOf(SCENARIO.parse({ pins: 9, pinWindow: '1s', changes: 1, faults: 20, faultKinds: ['partition'] }))
  const changes = steps.filter(({ do: kind, peer, at }) => {
    const isSeparated = steps.some(
      (cut) => cut.do === 'partition' && cut.peer === peer && at > cut.at + 30_000 && at < cut.at + cut.for!
    )
    return kind === 'set-replicas' && isSeparated
  })
  expect(changes.length).toBeGreaterThan(5)
})

it('ends a peer within a second after the start of a rebalancing', () => {
  const steps = stepsOf(SCENARIO.parse({ pins: 0, duration: '10h', faults: 40, faultKinds: ['random-moves', 'kill'] }))
  const interrupted = steps.filter(
    ({ do: kind, at, peer }) =>
      kind === 'random-moves' &&
      steps.some((each) => each.do === 'kill' && each.peer === peer && each.at > at && each.at <= at + 1000)
  )
  expect(interrupted.length).toBeGreaterThan(3)
})

it('generates churn at the given rate, and replaces each destroyed peer once', () => {
  const steps = stepsOf(SCENARIO.parse({ peers: 100, pins: 0, duration: '10h', churn: 0.05, permanent: 0.5 }))
  const { destroy = [], join = [], 'power-loss': outages = [] } = Object.groupBy(steps, (step) => step.do)
  expect(destroy.length + outages.length).toBe(50)
  expect(new Set(destroy.map(({ peer }) => peer)).size).toBe(join.length)
  expect(join.length).toBeGreaterThan(0)
})
