import { defineService, streaming } from '@ipfs-cluster/gorpc'
import type { MethodName, RpcMethod } from '@ipfs-cluster/gorpc'
import { fromHex } from '@ipfs-cluster/testing/gorpc/support'
import { msgpack } from '../../../src/state/codec/index.ts'
import { SERVICES } from '../../../src/network/rpc/index.ts'

/** An entry of `gorpc_frames.json`. */
export interface FrameVector {
  name: string
  extra: {
    client_events: { event: string; hex?: string }[]
    request_hex: string
    response_hex: string
    streaming: boolean
    client_error?: string
  }
}

/** A raw exchange of `gorpc_edge.json`. */
export interface EdgeVector {
  name: string
  extra: {
    half_close_after_request: boolean
    request_chunks_hex: string[]
    response_hex: string
    stream_end: string
  }
}

/** Splits a recorded stream into its values. */
export function valuesOf(hex: string): Uint8Array[] {
  const framer = new msgpack.MsgpackFramer()
  framer.push(fromHex(hex))
  const values: Uint8Array[] = []
  for (let value = framer.next(); value !== undefined; value = framer.next()) values.push(value)
  if (framer.pending > 0) throw new Error('the vector is cut short')
  return values
}

/** A service that exists only in a test of the Go release. */
export const IPFSConnectorFailing = defineService('IPFSConnectorFailing', {
  BlockStream: streaming(msgpack.blockMsgpack, msgpack.empty, 'open')
})

export const ALL_METHODS: readonly RpcMethod[] = [...Object.values(SERVICES), IPFSConnectorFailing].flatMap((service) =>
  Object.values(service as Record<string, RpcMethod>)
)

export function methodOf({ service, method }: MethodName): RpcMethod {
  const found = ALL_METHODS.find((each) => each.service === service && each.method === method)
  if (found === undefined) throw new Error(`no method ${service}.${method}`)
  return found
}
