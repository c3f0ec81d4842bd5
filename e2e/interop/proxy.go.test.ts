import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { until } from '../harness/until.ts'
import { checkComposedCluster } from '../api/composed.shared.ts'
import { hasPin, hasStatus, proxyPort } from '../api/proxy.shared.ts'

needs('go-release').describe('nested TypeScript and Go clusters', () => {
  const goBins = pathOf('go-release')
  let namespace: Namespace
  let cluster: TestCluster

  beforeAll(async () => {
    namespace = await Namespace.open()
    cluster = new TestCluster({ namespace })
  })
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]()
    await namespace[Symbol.asyncDispose]()
  })

  it('a Go parent reports PINNING until its child cluster has the replicas', () =>
    checkComposedCluster(goBins, namespace))

  it.each([
    ['a Go peer over ours', OUR_BINS, goBins],
    ['ours over a Go peer', goBins, OUR_BINS]
  ])('%s', async (_what, lowerBins, upperBins) => {
    const apart = (): Record<string, string> => ({ CLUSTER_SECRET: randomBytes(32).toString('hex') })
    const lower = await cluster.make(lowerBins, { env: apart() })
    await lower.start()
    const upper = await cluster.make(upperBins, { env: apart(), ipfsPort: proxyPort(lower) })
    await upper.start()
    const cid = 'bafkqabtimvwgy3yk'
    expect((await upper.ctl('pin', 'add', cid)).code).toBe(0)
    await hasStatus(upper, cid, ['pinned'])
    await hasStatus(lower, cid, ['pinned'])
    expect((await upper.ctl('pin', 'rm', cid)).code).toBe(0)
    await until(async () => !(await hasPin(lower, cid)))
    await hasStatus(upper, cid, ['unpinned'])
  })
})
