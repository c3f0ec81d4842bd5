import { readFile } from 'node:fs/promises'
import { decodeUserText } from '@ipfs-cluster/runtime'
import { codeOf, messageOf } from '../errors.ts'

const HEADER = /^\s*\/key\/swarm\/psk\/1\.0\.0\/\s+\/(base16|base64)\/\s/
/** The header of the only format that is not text. */
const BINARY_HEADER = /^\/key\/swarm\/psk\/1\.0\.0\/\r?\n\/bin\/\r?\n/
const KEY_SIZE = 32

/**
 * Reads the [pre-shared key](https://github.com/libp2p/specs/blob/master/pnet/Private-Networks-PSK-V1.md) of a private
 * swarm, in the format of Kubo's `swarm.key`.
 *
 * @returns undefined if the file does not exist
 * @throws Error if it cannot be read, or is malformed
 */
export async function readSwarmKey(path: string): Promise<Uint8Array | undefined> {
  let bytes: Buffer
  try {
    bytes = await readFile(path)
  } catch (err) {
    if (codeOf(err) === 'ENOENT') return undefined
    throw new Error(`cannot read ${path}: ${messageOf(err)}`, { cause: err })
  }
  const start = BINARY_HEADER.exec(bytes.toString('latin1'))?.[0].length
  const key = start === undefined ? keyIn(decodeUserText(bytes, path), path) : bytes.subarray(start, start + KEY_SIZE)
  if (key.length !== KEY_SIZE)
    throw new Error(`${path} is malformed: the key must have ${KEY_SIZE} bytes (64 hex digits)`)
  return key
}

function keyIn(text: string, path: string): Buffer {
  const [header, format] = HEADER.exec(text) ?? []
  if (header === undefined)
    throw new Error(`${path} is malformed: its first two lines must be /key/swarm/psk/1.0.0/ and /base16/`)
  return Buffer.from(text.slice(header.length).trim(), format === 'base16' ? 'hex' : 'base64')
}
