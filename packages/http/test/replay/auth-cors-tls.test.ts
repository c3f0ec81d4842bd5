import { FakeCluster, PEER } from '@ipfs-cluster/testing/http/fake-cluster'
import { targetOf } from '@ipfs-cluster/testing/http/raw-client'
import { HTTP_DIFFERENCES } from '@ipfs-cluster/testing/http/replay/differences'
import { PINSVC_DIFFERENCES } from '@ipfs-cluster/testing/http/replay/pinsvc-differences'
import { PROXY_DIFFERENCES } from '@ipfs-cluster/testing/http/replay/proxy-differences'
import { replayCase } from '@ipfs-cluster/testing/http/replay/replay'
import type { Difference } from '@ipfs-cluster/testing/http/replay/replay'
import type { Case } from '@ipfs-cluster/testing/http/replay/vectors'
import { loadTranscript } from '@ipfs-cluster/testing/http/replay/vectors'
import { afterAll, describe, expect, it } from '@jest/globals'
import { ClusterError } from '@ipfs-cluster/api'
import { nullLogger } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { ipfsProxy, pinsvcApi, restApi } from '../../src/index.ts'
import type { HttpApi } from '../../src/index.ts'
import { initOf } from './config.ts'

/** Result of an add on the recorded peer, which had no IPFS node. */
const ADDED = { cid: CID.parse('QmTwEE2eSyzcvUctxP2negypGDtj7DQDKVy8s3Rvp6y6Pc'), size: 9 }

const [recordedPeer] = loadTranscript('auth-cors-tls').vars.peers
const { cases } = loadTranscript('auth-cors-tls', { [recordedPeer!.id]: PEER })
type Components = Parameters<ReturnType<typeof restApi>>[0]

const running = new Map<string, HttpApi>()

const API: Readonly<Record<Case['api'], (config: Case['config']) => (components: Components) => HttpApi>> = {
  rest: (config) => restApi(initOf(config)),
  pinsvc: (config) => pinsvcApi(initOf(config, 'pinsvcapi')),
  // There is no IPFS node.
  proxy: () => ipfsProxy({ listenMultiaddress: ['/ip4/127.0.0.1/tcp/0'], nodeMultiaddress: '/ip4/127.0.0.1/tcp/1' })
}

const DIFFERENCES: Readonly<Record<Case['api'], readonly Difference[]>> = {
  rest: HTTP_DIFFERENCES,
  pinsvc: PINSVC_DIFFERENCES,
  proxy: PROXY_DIFFERENCES
}

async function apiFor({ api: kind, config }: Case): Promise<HttpApi> {
  const key = JSON.stringify([kind, config ?? {}])
  const known = running.get(key)
  if (known !== undefined) return known
  const components = { cluster: clusterLikeRecorded(), logger: nullLogger }
  const api = API[kind](config)(components)
  running.set(key, api)
  await api.start()
  return api
}

function clusterLikeRecorded(): FakeCluster {
  const cluster = new FakeCluster()
  cluster.add = async function* (entries) {
    for await (const { path } of entries) yield { name: path, ...ADDED, bytes: 0, allocations: [PEER] }
    throw new ClusterError('ERR_IPFS', 'failed to put block on all destinations')
  }
  return cluster
}

afterAll(async () => {
  for (const api of running.values()) await api.stop()
})

describe('authentication, CORS and TLS, as recorded from the Go release', () => {
  for (const recorded of cases) {
    it(recorded.name, async () => {
      const api = await apiFor(recorded)
      const differences = await replayCase(targetOf(api.addresses[0]!), recorded, DIFFERENCES[recorded.api])
      expect(differences).toEqual([])
    })
  }
})
