import { globSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { describe, expect, it } from '@jest/globals'
import { labelOf, loadPlan } from '../../src/batch/plan.ts'
import { directory, planOf } from './plans.ts'

const CHOICES = 'choose: {network: [model, libp2p], peers: [3, 4, 5]}'
const SCENARIOS = join(import.meta.dirname, '../../scenarios')

describe('loadPlan', () => {
  it('covers all choices with consecutive seeds', async () => {
    const { runs } = await planOf(CHOICES, { seed: 41, seeds: 6 })
    expect(runs.map(({ scenario: { seed, network, peers } }) => `${seed} ${network} ${peers}`)).toEqual([
      '41 libp2p 5',
      '42 model 3',
      '43 libp2p 3',
      '44 model 4',
      '45 libp2p 4',
      '46 model 5'
    ])
  })

  it('keeps the other choices of a seed if one is overridden', async () => {
    const { runs } = await planOf(CHOICES, { seed: 41, network: 'model' })
    expect(runs).toMatchObject([{ scenario: { network: 'model', peers: 5 } }])
  })

  it('combines variants with swept values, unless they are overridden', async () => {
    const text = '{variants: {a: {}, b: {pins: 7}}, sweep: {peers: [3, 4]}}'
    const { runs } = await planOf(text)
    expect(runs.map(({ group }) => labelOf(group))).toEqual(['a peers=3', 'b peers=3', 'a peers=4', 'b peers=4'])
    expect((await planOf(text, { variant: 'b', peers: 9 })).runs).toMatchObject([{ scenario: { peers: 9, pins: 7 } }])
  })

  it('lets hours and duration override each other', async () => {
    expect((await planOf('duration: 1m', { hours: 0.5 })).runs[0]?.scenario.duration).toBe(1_800_000)
    expect((await planOf('{"hours": 2}', { duration: '1s' })).runs[0]?.scenario.duration).toBe(1000)
    expect((await planOf('sweep: {hours: [1, 2]}', { duration: '1s' })).runs.map(({ group }) => group)).toEqual([
      { duration: '1s' }
    ])
  })

  it('resolves plugins from the file, or from the working directory for overrides', async () => {
    const text = '{allocator: a.mjs, config: {informer: {plugin: {module: i.mjs}}}}'
    expect((await planOf(text)).runs[0]?.scenario).toMatchObject({
      allocator: join(directory, 'a.mjs'),
      config: { informer: { plugin: { module: join(directory, 'i.mjs') } } }
    })
    expect((await planOf(text, { allocator: 'b.mjs' })).runs[0]?.scenario.allocator).toBe(resolve('b.mjs'))
  })

  it.each(['', 'peers: 300', 'steps: [{at: 2s, do: kill, peer: 5}, {at: 1s, do: join}]'])(
    'accepts "%s"',
    async (text) => {
      expect((await planOf(text)).runs).toHaveLength(1)
    }
  )

  it.each(globSync('**/*.yaml', { cwd: SCENARIOS }))('accepts the scenario %s', async (name) => {
    expect((await loadPlan(join(SCENARIOS, name), {}, { memory: Infinity })).runs).not.toHaveLength(0)
  })

  const values = JSON.stringify([...Array(40).keys()])
  it.each([
    ['peer: 3', 'peer: unknown key; did you mean peers?'],
    ['variants: {a: {pears: 3}}', 'variants.a.pears: unknown key'],
    ['sweep: {seed: [1]}', 'sweep.seed: unknown key'],
    ['expect: {lost: {max: 0}}', 'expect.lost: unknown key'],
    ['config: {cluster: {repair: {afer: 1s}}}', 'config.cluster.repair.afer: unknown key'],
    ['config: {cluster: {monitor_ping_interval: soon}}', 'monitor_ping_interval'],
    ['config: {consensus: null}', 'config.consensus: expected'],
    ['config: {cluster: {monitor_ping_interval: 0s}}', 'config.cluster.monitor_ping_interval: expected'],
    ['duration: 30', 'with a unit'],
    ['{pinSize: 2kB, storage: [1kB]}', 'pinSize: 2000 bytes exceed the largest storage (1000 bytes)'],
    ['steps: [{at: 1s, do: one-way-cut, target: 0}]', 'steps.0.target: expected a peer other than 0'],
    ['plots: [{x: constructor, y: traffic}]', 'plots.0.x: expected'],
    ['peers: 1001', /peers: .*1000/],
    ['pins: -1', /pins: .*>=0/],
    ['churn: .nan', 'churn: expected number'],
    ['latency: 10', 'latency: expected a duration from 0s to 400ms'],
    ['{hours: 1, duration: 1h}', 'hours: set either hours or duration'],
    ['sweep: {peers: [3, 1]}', 'rmin: 2 exceeds the number of peers (1)'],
    ['rmin: 4', 'rmin: 4 exceeds rmax (3)'],
    ['rmin: -1', 'both must be -1'],
    ['groups: 6', 'groups: 6 exceeds the number of peers (5)'],
    ['history: [all, 10ms]', /history.1: expected .*1s to 365d/],
    ['{followers: 1, consensus: raft}', 'followers: expected 0 with Raft'],
    ['erasure: 4+2', 'erasure: 4+2 shards exceed the number of peers (5)'],
    ['pinWindow: 1h', 'pinWindow: 1h0m0s exceeds the duration (10m0s)'],
    ['steps: [{at: 1h, do: kill}]', 'steps.0.at: 1h0m0s exceeds'],
    ['steps: [{at: 1s, do: explode}]', /steps.0.do: .*power-loss/],
    ['steps: [{at: 1s, do: kill, peer: 5}, {at: 2s, do: join}]', /steps.0.peer: peer 5 .* 0 to 4/],
    ['steps: [{at: 1s, do: partition, with: [1, 9]}]', 'steps.0.with: peer 9'],
    ['steps: [{at: 1s, do: unpin, pin: 100}]', 'steps.0.pin: pin 100 does not exist'],
    ['steps: [{at: 1s, do: pin, pin: 0, rmin: 6}]', 'steps.0.rmin: 6 exceeds'],
    ['{peers: 1000, network: libp2p}', /peers: the run needs .* limit is 16.00 GiB/],
    ['pins: 10000000', 'pins: the run needs'],
    [`sweep: {pins: ${values}, faults: ${values}}`, 'sweep: the batch has 1600 combinations, but the limit is 1000'],
    [`{sweep: {pins: ${values}}, seeds: 3000}`, 'seeds: the batch has 120000 runs, but the limit is 100000'],
    ['{variants: {a: {}}, variant: b}', 'variant: "b" is not one of the variants (a)'],
    ['plots: [{x: peers, y: traffic}]', 'plots.0.x: expected'],
    ['plots: [{x: time, y: lostPins}]', 'plots.0.y: expected one of peersUp'],
    ['- peers', 'expected keys and values'],
    ['pins: 1\npins: 2', /cannot read .* line 2/],
    ['config: &loop {cluster: *loop}', /cannot read .*circular/]
  ])('refuses %j', async (text, message) => {
    await expect(planOf(text)).rejects.toThrow(message)
  })
})
