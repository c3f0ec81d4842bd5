import { readVectors, toHex } from '@ipfs-cluster/testing/core/state/codec/vectors'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import type { Metric } from '@ipfs-cluster/api'
import { ClusterError } from '@ipfs-cluster/api'
import { decodeMetric, encodeMetric } from '../../../src/allocation/monitor/index.ts'

const metric: Metric = {
  name: 'freespace',
  peer: '12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5',
  value: '17',
  expire: 1_700_000_030_123_456_789n,
  valid: true,
  weight: 17n,
  partitionable: false,
  receivedAt: 5n
}

describe('messages of metrics', () => {
  it('are encoded and decoded as by Go peers', () => {
    const messages = readVectors('metrics_pubsub.json').filter(({ extra }) => extra?.['topic'] === 'monitor.metrics')
    expect(messages.length).toBeGreaterThan(1)
    for (const { hex = '' } of messages) {
      const bytes = Buffer.from(hex, 'hex')
      const decoded = decodeMetric(bytes)
      expect(decodeMetric(encodeMetric({ ...decoded, receivedAt: 7n }))).toEqual(decoded)
      expect(encodeMetric(decoded)).toHaveLength(bytes.length)
      const old = Buffer.concat([Buffer.from('09', 'hex'), Buffer.from('/msgpack\n'), bytes])
      expect(decodeMetric(old)).toEqual(decoded)
      expect(decodeMetric(Buffer.concat([bytes, Buffer.from('more')]))).toEqual(decoded)
    }
  })

  it('omit the time of receipt', () => {
    expect(toHex(encodeMetric(metric))).toBe(toHex(encodeMetric({ ...metric, receivedAt: 9n })))
  })

  it('are rejected if they are incomplete or too long', () => {
    for (const bad of [{ name: '' }, { peer: '' }, { name: 'x'.repeat(300) }, { value: 'x'.repeat(100_000) }]) {
      expect(() => decodeMetric(encodeMetric({ ...metric, ...bad }))).toThrow(ClusterError)
    }
  })

  it('may be any bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        try {
          decodeMetric(bytes)
        } catch (err) {
          expect(err).toBeInstanceOf(ClusterError)
        }
      })
    )
  })
})
