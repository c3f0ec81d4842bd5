import { KuboError } from '../errors.ts'

export const NOT_ONLINE =
  'could not resolve name: only nodes with the profile "online" resolve names from outside the cluster. ' +
  'Set ipfs_node.profile in service.json, or use a CID'

/** A name cannot be resolved. */
export class NameError extends KuboError {
  /** `missing` if the name is known to have no value, `busy` if too many lookups are running. */
  readonly reason: 'missing' | 'failed' | 'timeout' | 'busy'

  constructor(reason: NameError['reason'], message: string, options: ErrorOptions = {}) {
    super(message, options)
    this.name = 'NameError'
    this.reason = reason
  }
}
