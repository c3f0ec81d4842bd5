import { nullLogger } from '@ipfs-cluster/runtime'
import type { ComponentLogger } from '@ipfs-cluster/runtime'
import { restApi } from '../../packages/http/src/index.ts'
import type { HttpApi, RestApiInit } from '../../packages/http/src/index.ts'
import { FakeCluster } from './fake-cluster.ts'
import { send, targetOf } from './raw-client.ts'
import type { RawResponse, RawRequest, Target } from './raw-client.ts'
import { LONG_DEADLINES } from './deadlines.ts'

export { until } from '../until.ts'

/** A REST API over a fake cluster. */
export interface Served extends AsyncDisposable {
  api: HttpApi
  cluster: FakeCluster
  target: Target
  send(request: RawRequest): Promise<RawResponse>
}

export async function serve(init: Partial<RestApiInit> = {}, logger: ComponentLogger = nullLogger): Promise<Served> {
  const cluster = new FakeCluster()
  const api = restApi({ ...LONG_DEADLINES, httpListenMultiaddress: ['/ip4/127.0.0.1/tcp/0'], ...init })({
    cluster,
    logger
  })
  await api.start()
  const target = targetOf(api.addresses[0]!)
  return { api, cluster, target, send: (request) => send(target, request), [Symbol.asyncDispose]: () => api.stop() }
}
