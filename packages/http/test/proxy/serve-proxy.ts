import { nullLogger } from '@ipfs-cluster/runtime'
import { LONG_DEADLINES } from '@ipfs-cluster/testing/http/deadlines'
import { FakeCluster } from '@ipfs-cluster/testing/http/fake-cluster'
import { send, targetOf } from '@ipfs-cluster/testing/http/raw-client'
import type { RawResponse, RawRequest, Target } from '@ipfs-cluster/testing/http/raw-client'
import { ipfsProxy } from '../../src/index.ts'
import type { IpfsProxyInit } from '../../src/index.ts'
import { FakeNode } from './fake-node.ts'

export interface ServedProxy extends AsyncDisposable {
  cluster: FakeCluster
  node: FakeNode
  target: Target
  /** Sends a POST request for a path below `/api/v0/`. */
  send(path: string, request?: RawRequest): Promise<RawResponse>
}

/** A proxy over a fake cluster and a fake node. */
export async function serveProxy(init: Partial<IpfsProxyInit> = {}, given?: FakeNode): Promise<ServedProxy> {
  const node = given ?? (await FakeNode.start())
  const cluster = new FakeCluster()
  const proxy = ipfsProxy({
    ...LONG_DEADLINES,
    listenMultiaddress: ['/ip4/127.0.0.1/tcp/0'],
    nodeMultiaddress: node.multiaddr,
    stopGrace: 100,
    ...init
  })({ cluster, logger: nullLogger })
  await proxy.start()
  const target = targetOf(proxy.addresses[0]!)
  return {
    cluster,
    node,
    target,
    send: (path, request = {}) => send(target, { method: 'POST', path: `/api/v0/${path}`, ...request }),
    async [Symbol.asyncDispose]() {
      await proxy.stop()
      await node[Symbol.asyncDispose]()
    }
  }
}

/** @param name - in lower case */
export function header(response: RawResponse, name: string): string | undefined {
  return response.headers.find(([key]) => key.toLowerCase() === name)?.[1]
}

/** Address of a node as messages show it. */
export function hostAndPort({ multiaddr }: FakeNode): string {
  const { host, port } = targetOf(multiaddr)
  return `${host}:${port}`
}
