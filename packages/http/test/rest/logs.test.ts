import { once } from 'node:events'
import { FakeCluster } from '@ipfs-cluster/testing/http/fake-cluster'
import { open, send, targetOf } from '@ipfs-cluster/testing/http/raw-client'
import type { RawRequest, RawResponse } from '@ipfs-cluster/testing/http/raw-client'
import { afterAll, beforeAll, beforeEach, expect, it } from '@jest/globals'
import { ClusterError } from '@ipfs-cluster/api'
import type { LogLine } from '@ipfs-cluster/api'
import { nullLogger } from '@ipfs-cluster/runtime'
import { restApi } from '../../src/index.ts'
import type { HttpApi } from '../../src/index.ts'

const LINE: LogLine = {
  time: '2026-01-02T03:04:05.678Z',
  level: 'info',
  component: 'crdt',
  message: 'hello',
  traceId: '',
  spanId: ''
}

let api: HttpApi
let levels: Record<string, unknown>
/** Resolves when a client that followed the log has disconnected. */
let left: Promise<void>

const log = {
  levels: () => levels as Record<string, string>,
  setLevels(changes: Readonly<Record<string, unknown>>) {
    if ('nothing' in changes) throw new ClusterError('ERR_BAD_REQUEST', 'unknown component "nothing"')
    Object.assign(levels, changes)
  },
  async *lines({ follow, signal }: { follow: boolean; signal: AbortSignal }) {
    yield LINE
    if (!follow) return
    left = once(signal, 'abort').then(() => {})
    await left
  }
}

const ask = (request: RawRequest): Promise<RawResponse> => send(targetOf(api.addresses[0]!), request)

beforeAll(async () => {
  api = restApi({ httpListenMultiaddress: ['/ip4/127.0.0.1/tcp/0'] })({
    cluster: new FakeCluster(),
    logger: nullLogger,
    log
  })
  await api.start()
})
afterAll(() => api.stop())
beforeEach(() => {
  levels = { crdt: 'info', raft: 'info' }
})

it('GET /logs has the last lines', async () => {
  const text = '{"level":"info","ts":"2026-01-02T03:04:05.678Z","logger":"crdt","msg":"hello"}\n'
  expect(await ask({ path: '/logs' })).toMatchObject({ status: 200, body: text })
})

it('GET /logs?follow=true continues until the client leaves', async () => {
  const socket = open(targetOf(api.addresses[0]!))
  socket.write('GET /logs?follow=true HTTP/1.1\r\nHost: localhost\r\n\r\n')
  let text = ''
  while (!text.includes('hello')) text += String((await once(socket, 'data'))[0])
  socket.destroy()
  await left
})

it('PUT /logs/levels changes levels, or none if one is unknown', async () => {
  const put = (body: string): Promise<RawResponse> => ask({ method: 'PUT', path: '/logs/levels', body })
  expect(await put('{"raft":"debug"}')).toMatchObject({ status: 200, body: '{"crdt":"info","raft":"debug"}\n' })
  for (const body of ['{"nothing":"debug","crdt":"debug"}', '[]', 'x']) expect((await put(body)).status).toBe(400)
  expect((await ask({ path: '/logs/levels' })).body).toBe('{"crdt":"info","raft":"debug"}\n')
})
