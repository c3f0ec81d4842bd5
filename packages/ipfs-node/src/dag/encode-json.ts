import { yieldIfDue } from '@ipfs-cluster/runtime'
import * as dagJson from '@ipld/dag-json'
import { CID } from 'multiformats/cid'

/** Encodes a value as DAG-JSON without blocking the event loop. The codec takes over a second for some blocks of 2 MiB. */
export async function encodeDagJson(root: unknown): Promise<Uint8Array> {
  const parts: string[] = []
  const append = async (value: unknown): Promise<void> => {
    await yieldIfDue()
    if (value === null || typeof value !== 'object' || value instanceof Uint8Array || CID.asCID(value) !== null) {
      parts.push(dagJson.format(value))
      return
    }
    const isList = Array.isArray(value)
    let separator = ''
    parts.push(isList ? '[' : '{')
    for (const key of isList ? value.keys() : Object.keys(value).sort()) {
      parts.push(isList ? separator : `${separator}${JSON.stringify(key)}:`)
      separator = ','
      await append(Reflect.get(value, key))
    }
    parts.push(isList ? ']' : '}')
  }
  await append(root)
  return Buffer.from(parts.join(''))
}
