import { ClusterError, LIMITS, nameFromBytes } from '@ipfs-cluster/api'

/** The limit on the headers of a part of an upload, for `parseMultipart`. */
export const PART_HEADER_LIMIT = {
  bytes: LIMITS.partHeaders,
  error: (): Error =>
    new ClusterError(
      'ERR_TOO_LARGE',
      `the headers of a file in the upload exceed ${LIMITS.partHeaders} bytes. Shorten its filename to ${LIMITS.uploadPath} bytes or less`
    )
}

/** Parsed path of an entry. */
export interface EntryPath {
  /** Name of the root, the first segment of the path; empty for a root without a name. */
  root: string
  /** Segments below the root. */
  below: string[]
}

/**
 * Splits a path. As in the Go release, `.` and empty segments are ignored, and `..` does not leave the root.
 *
 * @param isWrapped - true if all entries are in one root without a name
 */
export function splitEntryPath(path: string, isWrapped: boolean): EntryPath {
  const parts: string[] = []
  for (const part of path.split('/')) {
    if (part === '..') parts.pop()
    else if (part !== '' && part !== '.') parts.push(part)
  }
  if (isWrapped) return { root: '', below: parts }
  const [root = '', ...below] = parts
  return { root, below }
}

/** Name of an entry in the outputs. */
export function outputName(root: string, below: readonly string[]): string {
  return [root, ...below].filter((part) => part !== '').join('/')
}

/**
 * Decodes the `filename` of a multipart body part to a normalized path. As in Kubo, a name with a malformed escape is
 * taken literally.
 *
 * @param name - one character for each byte of the header
 * @returns see `nameFromBytes`
 * @throws ClusterError `ERR_TOO_LARGE` if the path is too long
 */
export function pathOfFileName(name: string): string {
  const bytes = Buffer.from(unescapeBytes(name.replaceAll('+', ' ')) ?? name, 'latin1')
  if (bytes.length > LIMITS.uploadPath) {
    throw new ClusterError(
      'ERR_TOO_LARGE',
      `the path of a file in the upload has ${bytes.length} bytes, but the limit is ${LIMITS.uploadPath}. Shorten its filename`
    )
  }
  return splitEntryPath(nameFromBytes(bytes), true).below.join('/')
}

/** Decodes percent-encoding to one character for each byte. Returns undefined for a malformed escape. */
export function unescapeBytes(text: string): string | undefined {
  if (/%(?![0-9a-f]{2})/i.test(text)) return undefined
  return text.replace(/%(..)/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 16)))
}
