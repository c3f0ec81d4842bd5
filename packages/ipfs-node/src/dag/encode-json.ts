import { codecByName, encodeValue } from '@ipfs-cluster/dag/read'

/** Encodes a value as DAG-JSON without blocking the event loop. */
export async function encodeDagJson(value: unknown): Promise<Uint8Array> {
  return encodeValue(codecByName('dag-json'), value)
}
