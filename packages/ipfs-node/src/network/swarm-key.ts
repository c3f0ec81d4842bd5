import { readFile } from 'node:fs/promises'
import { codeOf, messageOf } from '../errors.ts'

const HEADER = /^\/key\/swarm\/psk\/1\.0\.0\/\r?\n\/(base16|base64|bin)\/\r?\n/
const ENCODINGS: Readonly<Record<string, BufferEncoding>> = { base16: 'hex', base64: 'base64', bin: 'latin1' }
const KEY_SIZE = 32

/**
 * Reads the [pre-shared key](https://github.com/libp2p/specs/blob/master/pnet/Private-Networks-PSK-V1.md) of a private
 * swarm, in the format of Kubo's `swarm.key`.
 *
 * @returns undefined if the file does not exist
 * @throws Error if it cannot be read, or is malformed
 */
export async function readSwarmKey(path: string): Promise<Uint8Array | undefined> {
  let text: string
  try {
    text = await readFile(path, 'latin1')
  } catch (err) {
    if (codeOf(err) === 'ENOENT') return undefined
    throw new Error(`cannot read ${path}: ${messageOf(err)}`, { cause: err })
  }
  const [header = '', format = ''] = HEADER.exec(text) ?? []
  const encoding = ENCODINGS[format]
  if (encoding === undefined) {
    throw new Error(`${path} is malformed: its first two lines must be /key/swarm/psk/1.0.0/ and /base16/`)
  }
  const body = text.slice(header.length)
  const key = Buffer.from(format === 'bin' ? body.slice(0, KEY_SIZE) : body.trim(), encoding)
  if (key.length !== KEY_SIZE)
    throw new Error(`${path} is malformed: the key must have ${KEY_SIZE} bytes (64 hex digits)`)
  return key
}
