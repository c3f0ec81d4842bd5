import type { IncomingMessage } from 'node:http'
import { until } from '@ipfs-cluster/testing/until'
import { describe, expect, it } from '@jest/globals'
import { MAX_ORIGINS } from '../../src/proxy/defaults.ts'
import { NodeHeaders } from '../../src/proxy/node-headers.ts'

/** A node that allows all origins while it is up. */
function open(ttl: number): {
  node: { isUp: boolean; requests: number }
  allows: (origin?: string) => Promise<boolean>
} {
  const node = {
    isUp: true,
    requests: 0,
    credentialsFor: () => ({}),
    async headers() {
      node.requests++
      if (!node.isUp) throw new Error('down')
      return { 'access-control-allow-origin': '*' }
    }
  }
  const headers = new NodeHeaders(node, { extra: [], path: '/', ttl })
  return { node, allows: (origin = 'a') => headers.allows({ method: 'POST' } as IncomingMessage, origin) }
}

describe('NodeHeaders', () => {
  it('sends one request for simultaneous and later calls', async () => {
    const { node, allows } = open(0)
    expect(await Promise.all([allows(), allows()])).toEqual([true, true])
    expect([await allows(), node.requests]).toEqual([true, 1])
  })

  it('keeps expired headers while the node is down', async () => {
    const { node, allows } = open(0.5)
    await allows()
    node.isUp = false
    await until('the headers expire', async () => !(await allows()) || node.requests > 1)
    expect(await allows()).toBe(true)
  })

  it('retries a failed request after a delay, even if headers never expire', async () => {
    const { node, allows } = open(0)
    node.isUp = false
    expect([await allows(), await allows(), node.requests]).toEqual([false, false, 1])
    node.isUp = true
    await until('the origin is allowed', () => allows())
  })

  it('serves more simultaneous origins than it caches', async () => {
    const { allows } = open(0)
    const results = await Promise.all(Array.from({ length: 2 * MAX_ORIGINS }, (_, i) => allows(String(i))))
    expect(new Set(results)).toEqual(new Set([true]))
  })
})
