import { CodedOverview, Pin, Safety } from '@ipfs-cluster/api'
import { describe, expect, it } from '@jest/globals'
import type { Policy } from '@ipfs-cluster/api'
import { estimateOf, withObservation } from '../src/logic/estimate.ts'
import type { Observation } from '../src/logic/estimate.ts'
import { gatewayUrlOf } from '../src/logic/gateway.ts'
import { lossOf } from '../src/logic/loss.ts'
import { bulkChangesOf, changesOf, formOfPin } from '../src/logic/pin-form.ts'
import { formOfPolicy, policyOfForm } from '../src/logic/policy-form.ts'
import { settleAll } from '../src/logic/settle-all.ts'

const reader = (form: Readonly<Record<string, string>>) => (name: string) => form[name] ?? ''

describe('the estimate of running work', () => {
  const estimate = (...points: (readonly [seconds: number, left: number])[]) =>
    estimateOf(
      points.reduce<Observation[]>((all, [seconds, left]) => withObservation(all, { at: seconds * 1000, left }), [])
    )

  it('uses the rate of the last minute', () => {
    expect(estimate([0, 9000], [70, 200], [100, 100])).toEqual({ perMinute: 200, remaining: 30_000 })
  })

  it('is absent without progress, and after the work has grown', () => {
    expect([estimate(), estimate([0, 5]), estimate([0, 5], [10, 5]), estimate([0, 9], [10, 2], [20, 4])]).toEqual([
      undefined,
      undefined,
      undefined,
      undefined
    ])
  })
})

describe('the policy form', () => {
  it.each<Policy>([
    { name: 'plain', replicas: { min: 1, max: 2 } },
    {
      name: 'all',
      redundancy: 'strong',
      require: { region: ['eu', 'us'], disk: ['ssd'] },
      forbid: { site: ['a'] },
      spread: { tag: 'site', atLeast: 2 },
      allowUntrusted: true,
      after: { age: 90 * 86_400_000, policy: 'plain' },
      changesPerHour: 5
    }
  ])('keeps every setting of $name', (policy) => {
    expect(policyOfForm(reader(formOfPolicy(policy)))).toEqual(policy)
  })

  it('rejects a malformed rule instead of dropping it', () => {
    expect(() => policyOfForm(reader({ min: '1', max: '2', forbid: 'region us' }))).toThrow('tag=value')
  })
})

describe('the metadata editor', () => {
  it('does not read a line break in a value as another entry', () => {
    const metadata = { note: 'a\npolicy=archive', 'odd=key': '"x"' }
    const before = formOfPin({ ...Pin.zero(), metadata })
    expect(before.metadata.split('\n')).toHaveLength(2)
    expect(changesOf({ ...before, metadata: '' }, before)).toEqual({ metadata })
  })

  it('rejects a line without a key', () => {
    expect(() => bulkChangesOf(reader({ metadata: 'team: red' }))).toThrow('key=value')
  })
})

describe('bulk actions', () => {
  it('change only the filled fields', () => {
    expect(bulkChangesOf(reader({}))).toEqual({})
    expect(bulkChangesOf(reader({ max: '3', policy: 'hot', metadata: 'a=1\r\nb=2' }))).toEqual({
      replicationFactorMax: 3,
      metadata: { a: '1', b: '2', policy: 'hot' }
    })
  })

  it('continue after a failure', async () => {
    const done: number[] = []
    const failures = await settleAll([1, 2, 3, 4, 5, 6, 7], async (n) =>
      n <= 5 ? Promise.reject(new Error(`${n}`)) : done.push(n)
    )
    expect([failures.map(({ item }) => item), done]).toEqual([
      [1, 2, 3, 4, 5],
      [6, 7]
    ])
  })
})

describe('the effect of losing a peer', () => {
  const now = { ...Safety.zero(), erasure: CodedOverview.zero(), underReplicated: 5 }

  it.each([
    [{}, 'no pins at risk'],
    [{ pins: { ...now.pins, byReplicas: { 1: 5 } } }, '5 pins would have 1 replica'],
    [{ underReplicated: 7 }, '2 more pins would be under-replicated'],
    [{ unavailable: 1 }, '1 pin would be unavailable'],
    [{ possiblyUnavailable: 1 }, 'unknown']
  ])('with %j is: %s', (changes, text) => expect(lossOf(now, { ...now, ...changes }).text).toBe(text))
})

it.each([
  ['localhost', '/ip4/127.0.0.1/tcp/8081', undefined],
  ['localhost', '/ip4/0.0.0.0/tcp/8081', undefined],
  ['node1', '/ip4/127.0.0.1/tcp/8080', undefined],
  ['node1', '/ip6/::1/tcp/8080', undefined],
  ['node1', undefined, undefined],
  ['node1', '/ip4/0.0.0.0/tcp/80', 'http://node1:80'],
  ['node1', '/ip4/10.0.0.1/tcp/8080', 'http://10.0.0.1:8080']
])('a console at %s links to a gateway on %s as %s', (host, address, url) => {
  expect(gatewayUrlOf(host, address)).toBe(url)
})
