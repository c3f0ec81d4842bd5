import { expect, it } from '@jest/globals'
import { defineService, rpcClient, serve, streaming, unary } from '@ipfs-cluster/gorpc'
import * as msgpack from '@ipfs-cluster/gorpc/msgpack'
import { PrometheusMetrics } from '@ipfs-cluster/metrics'
import { measuredClient, measuredServices } from '../../../src/network/rpc/measured-calls.ts'

const Echo = defineService('Echo', {
  One: unary(msgpack.text, msgpack.text, 'open'),
  All: streaming(msgpack.text, msgpack.text, 'open')
})

it('calls are measured by side, method and result', async () => {
  const metrics = new PrometheusMetrics()
  const check = (text: string): string => {
    if (text === 'bad') throw new Error('refused')
    return text
  }
  const echo = serve(Echo, {
    One: check,
    async *All(texts) {
      for await (const text of texts) yield check(text)
    }
  })
  const network = { open: () => Promise.reject(new Error('away')), handle: () => Promise.reject(new Error('away')) }
  const services = measuredServices([echo], metrics)
  const client = measuredClient(rpcClient()({ peerId: 'self', network, services }), metrics)

  expect(await client.call('', Echo.One, 'a')).toBe('a')
  await expect(client.call('', Echo.One, 'bad')).rejects.toThrow('refused')
  await expect(client.call('other', Echo.One, 'a')).rejects.toThrow('away')
  expect(await Array.fromAsync(client.stream('', Echo.All, ['a', 'b']))).toEqual(['a', 'b'])
  await expect(Array.fromAsync(client.streamBatches('', Echo.All, ['a', 'bad']))).rejects.toThrow('refused')
  for await (const _ of client.stream('', Echo.All, ['a', 'bad'])) break

  const lines = (await metrics.text()).split('\n').filter((line) => line.includes('_count'))
  const count = (side: string, method: string, result: string, value: number): string =>
    `ipfscluster_rpc_duration_seconds_count{side="${side}",method="Echo.${method}",result="${result}"} ${value}`
  expect(lines.sort()).toEqual([
    count('client', 'All', 'failed', 1),
    count('client', 'All', 'ok', 2),
    count('client', 'One', 'failed', 2),
    count('client', 'One', 'ok', 1),
    count('server', 'All', 'failed', 1),
    count('server', 'All', 'ok', 2),
    count('server', 'One', 'failed', 1),
    count('server', 'One', 'ok', 1)
  ])
})

it('calls have no overhead if metrics are disabled', () => {
  const services = [serve(Echo, { One: (text) => text, All: (texts) => texts })]
  expect(measuredServices(services, undefined)).toBe(services)
})
