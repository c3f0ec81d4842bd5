import { splitPinLines } from '../../codec/index.ts'

/** Names and metadata of pins as in their lines: all that searches look for, in a seventh of the bytes. */
export function namesOf(lines: Buffer): Buffer {
  const names = splitPinLines(lines).map(({ name, metadata }) => `"name":${name}${metadata}\n`)
  return Buffer.from(names.join(''), 'latin1')
}
