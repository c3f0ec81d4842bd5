import { isUtf8 } from 'node:buffer'
import { damaged } from './errors.ts'

/** One change of a datastore. */
export interface Change {
  readonly key: string
  /** Absent if the key was deleted. */
  readonly value?: Uint8Array
}

/** Character that replaces invalid UTF-8. */
const REPLACEMENT = '\ufffd'

/** Decodes a key, which is UTF-8 in every datastore of IPFS Cluster. */
export function decodeKey(bytes: Buffer, file: string): string {
  const key = bytes.toString('utf8')
  if (key.includes(REPLACEMENT) && !isUtf8(bytes)) damaged(file, `a key is not UTF-8: ${bytes.toString('hex')}`)
  return key
}
