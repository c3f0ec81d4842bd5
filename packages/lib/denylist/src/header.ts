import type { FileHandle } from 'node:fs/promises'
import { decodeUserText, messageOf } from '@ipfs-cluster/runtime'

const MAX_HEADER_BYTES = 1 << 20

/**
 * Validates the optional YAML header of a list.
 *
 * @returns the number of its lines, including the separator
 * @throws Error if the header is malformed, or its version is not 1
 */
export async function readHeader(file: FileHandle, path: string, fileSize: number): Promise<number> {
  const { buffer, bytesRead } = await file.read(Buffer.alloc(Math.min(fileSize, MAX_HEADER_BYTES)), { position: 0 })
  // The parser of the rules reports an invalid encoding.
  const text = decodeUserText(buffer.subarray(0, bytesRead), path, { onInvalid: () => {} })
  const end = text.search(/^---[ \t]*$/m)
  if (end === -1) return 0
  const header = text.slice(0, end)
  const fields = (await parseYaml(header)) ?? {}
  if (typeof fields !== 'object' || Array.isArray(fields)) throw new Error('the header is not a YAML map')
  if ('version' in fields && fields.version !== 1) throw new Error('the version in the header is not 1')
  return header.split('\n').length
}

async function parseYaml(text: string): Promise<unknown> {
  const { parse } = await import('yaml')
  try {
    return parse(text, { logLevel: 'error', prettyErrors: false, uniqueKeys: false })
  } catch (cause) {
    throw new Error(`the header is not valid YAML: ${messageOf(cause)}`, { cause })
  }
}
