import { readUserText } from '@ipfs-cluster/runtime'
/**
 * Reads the [`_redirects` file](https://specs.ipfs.tech/http-gateways/web-redirects-file/) of a site, for the gateway
 * and for the check of a deployment. It accepts every file that Kubo accepts, because one invalid line fails all routes
 * of a site.
 */
import { readFile } from './file.ts'
import type { BlockReader, ReadOptions } from './interface.ts'
import type { UnixfsNode } from './node.ts'

/** Name of the file in the root directory of a site. */
export const REDIRECTS_FILE = '_redirects'

const MAX_SIZE = 64 * 1024
const STATUSES = [200, 301, 302, 303, 307, 308, 404, 410, 451]

/** Line of a `_redirects` file. */
export interface RedirectRule {
  /** Path to match. Placeholders start with a colon, and the last segment can be `*`. */
  from: string
  /** Path or URL. */
  to: string
  status: number
}

/** A `_redirects` file is invalid. */
export class RedirectsError extends Error {
  override readonly name = 'RedirectsError'

  constructor(reason: string) {
    super(`could not parse ${REDIRECTS_FILE}: ${reason}`)
  }
}

/** @throws RedirectsError, or the errors of {@link readFile} */
export async function readRedirects(
  blocks: BlockReader,
  file: UnixfsNode,
  options: ReadOptions = {}
): Promise<RedirectRule[]> {
  if (file.type !== 'file') throw new RedirectsError(`it is a ${file.type}, not a file`)
  if (file.size > MAX_SIZE) throw new RedirectsError(`redirects file size cannot exceed ${MAX_SIZE} bytes`)
  // The site is published already, and Kubo serves it whatever the encoding of a comment.
  const text = await readUserText(
    { name: '_redirects', chunks: readFile(blocks, file, options) },
    { onInvalid: () => {} }
  )
  const lines = text.split('\n')
  return lines.flatMap((line, index) => {
    const [from = '', to = '', status = '301', ...extra] = line.trim().split(/\s+/)
    if (from === '' || from.startsWith('#')) return []
    const problem = to === '' || extra.length > 0 ? 'expected FROM TO [STATUS]' : problemOf(from, to, status)
    if (problem !== undefined) throw new RedirectsError(`line ${index + 1}: ${problem}`)
    return { from, to, status: Number(status) }
  })
}

function problemOf(from: string, to: string, status: string): string | undefined {
  if (status.endsWith('!')) return 'forced redirects are not supported, so the status cannot end in "!"'
  if (!/^\+?\d+$/.test(status) || !STATUSES.includes(Number(status)))
    return `the status must be one of ${STATUSES.join(', ')}`
  if (!from.startsWith('/')) return 'FROM must start with a slash'
  if (from.slice(0, -1).includes('*')) return 'FROM can have an asterisk only at its end'
  return /^(\/|(https?|ip[fn]s):)/i.test(to) ? undefined : 'TO must be a path or a URL'
}
