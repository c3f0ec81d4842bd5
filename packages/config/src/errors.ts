import { ClusterError } from '@ipfs-cluster/api'

/** Location of an invalid value, and the allowed values. */
export interface ConfigFault {
  /** Keys that lead to the value; empty for the whole document. */
  path: readonly string[]
  /** The value in the file; undefined if it is absent or secret. */
  found?: string
  /** Description of the allowed values. */
  allowed?: string
  /** The complete hint, for a fault that does not concern a value. */
  advice?: string
}

/**
 * An invalid configuration. The message matches the Go release; {@link ConfigError.hint} adds the location and the
 * allowed values.
 */
export class ConfigError extends ClusterError {
  readonly fault: ConfigFault
  /** File or URL of the document, if known. */
  file: string | undefined
  /** Line of the value, from 1, if known. */
  line: number | undefined

  constructor(message: string, fault: ConfigFault = { path: [] }, options?: ErrorOptions) {
    super('ERR_CONFIG', message, options)
    this.fault = fault
  }

  /**
   * The location and the allowed values, such as `service.json:14: cluster.secret is "abc"; allowed: ...`. Empty if
   * both are unknown.
   */
  get hint(): string {
    const { path, found, allowed, advice } = this.fault
    if (advice !== undefined) return advice
    const place = [this.file, this.line].filter((part) => part !== undefined).join(':')
    const key = path.join('.')
    const keyWithValue = found === undefined ? key : `${key} is ${found}`
    const what = key === '' ? (found ?? '') : keyWithValue
    const hint = [place, what].filter((part) => part !== '').join(': ')
    return [hint, allowed === undefined ? '' : `allowed: ${allowed}`].filter((part) => part !== '').join('; ')
  }
}

/** Adds the name of the document to errors of `read`. */
export function withFile<T>(file: string, read: () => T): T {
  try {
    return read()
  } catch (err) {
    if (err instanceof ConfigError) err.file = file
    throw err
  }
}
