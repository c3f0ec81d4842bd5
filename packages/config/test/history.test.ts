import { expect, it } from '@jest/globals'
import { applyEnvironment, defaultServiceConfig, formatServiceConfig } from '@ipfs-cluster/config'
import type { ServiceConfig } from '@ipfs-cluster/config'

const initial = (): ServiceConfig => defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb' })
const withHistory = (value: string): ServiceConfig => applyEnvironment(initial(), { CLUSTER_CRDT_HISTORY: value })

it('keeps all history by default, and writes only a duration', () => {
  for (const config of [initial(), withHistory('all')]) {
    expect(config.consensus.crdt?.history).toBe(Infinity)
    expect(formatServiceConfig(config)).not.toContain('"history"')
  }
  expect(formatServiceConfig(withHistory('168h'))).toContain('"history": "168h0m0s"')
})

it.each(['0s', '999ms', '-1h', '7d', 'none'])('rejects the history %s', (value) => {
  expect(() => withHistory(value)).toThrow('crdt.history')
})
