import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { toHex } from '@ipfs-cluster/testing/gorpc/support'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { msgpack } from '../../../src/state/codec/index.ts'
import { SERVICES } from '../../../src/network/rpc/services.ts'

function roundTrip<T>(codec: msgpack.MsgpackCodec<T>, value: T): T {
  return msgpack.decodeMsgpack(codec, msgpack.encodeMsgpack(codec, value))
}

describe('types of calls', () => {
  it('a configuration value round-trips', async () => {
    const values = fc.jsonValue().map((value) => JSON.parse(JSON.stringify(value)) as unknown)
    await fc.assert(
      fc.property(values, (value) => {
        expect(roundTrip(SERVICES.IPFSConnector.ConfigKey.reply, value)).toEqual(value)
      })
    )
  })

  it('an entry of an IPFS pin list has the numbers of the Go release', () => {
    const pin = { cid: testCid(1), status: 'recursive' } as const
    const { reply } = SERVICES.IPFSConnector.PinLs
    expect(toHex(msgpack.encodeMsgpack(reply, pin))).toMatch(/^82a163da0024.{72}a17403$/)
    expect(roundTrip(reply, pin)).toEqual(pin)
  })

  it('bandwidth is by protocol', () => {
    const value = { '/a/1': { totalIn: 1n, totalOut: 0n, rateIn: 0.5, rateOut: 0 } }
    expect(roundTrip(SERVICES.Cluster.BandwidthByProtocol.reply, value)).toEqual(value)
  })
})
