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
