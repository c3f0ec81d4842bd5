import { createHash } from 'node:crypto'
import { cidToText, emptyPin, Time } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { nullLogger } from '@ipfs-cluster/runtime'
import { LONG_DEADLINES } from '@ipfs-cluster/testing/http/deadlines'
import { FakeCluster } from '@ipfs-cluster/testing/http/fake-cluster'
import { send, targetOf } from '@ipfs-cluster/testing/http/raw-client'
import type { RawResponse, RawRequest } from '@ipfs-cluster/testing/http/raw-client'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { pinsvcApi } from '../../src/index.ts'

/** Documents of the service. */
export interface Status {
  requestid: string
  status: string
  created: string
  pin: { cid: string; name?: string; origins?: string[]; meta?: Record<string, string> }
  delegates: string[]
  info: Record<string, string>
}
export interface Results {
  count: number
  results: Status[]
}

/** A pinning service over a fake cluster. */
export interface ServedPinsvc extends AsyncDisposable {
  cluster: FakeCluster
  send(request: RawRequest): Promise<RawResponse>
  list(query?: Readonly<Record<string, string>>): Promise<Results>
  post(path: string, body: unknown): Promise<Status>
}

export async function servePinsvc(): Promise<ServedPinsvc> {
  const cluster = new FakeCluster()
  const api = pinsvcApi({ ...LONG_DEADLINES, httpListenMultiaddress: ['/ip4/127.0.0.1/tcp/0'] })({
    cluster,
    logger: nullLogger
  })
  await api.start()
  const target = targetOf(api.addresses[0]!)
  const fetchJson = async <T>(request: RawRequest, status: number): Promise<T> => {
    const response = await send(target, request)
    if (response.status !== status) throw new Error(`${response.status}: ${response.body}`)
    return JSON.parse(response.body) as T
  }
  return {
    cluster,
    send: (request) => send(target, request),
    list: (query = {}) => fetchJson({ path: `/pins?${new URLSearchParams(query).toString()}` }, 200),
    post: (path, body) => fetchJson({ method: 'POST', path, body: JSON.stringify(body) }, 202),
    [Symbol.asyncDispose]: () => api.stop()
  }
}

/** Unique CID for a number. */
export function cidOf(n: number): CID {
  return CID.createV1(0x55, Digest.create(0x12, createHash('sha256').update(String(n)).digest()))
}

export function cidTextOf(n: number): string {
  return cidToText(cidOf(n))
}

/** @param seconds - creation time, since the Unix epoch */
export function pinOf(n: number, seconds: number, change: Partial<Pin> = {}): Pin {
  return { ...emptyPin(cidOf(n)), timestamp: new Time(seconds), ...change }
}
