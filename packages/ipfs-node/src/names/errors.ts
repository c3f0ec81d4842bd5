import { KuboError } from '../errors.ts'

export const NOT_ONLINE =
  'could not resolve name: no alias is published under it, and only nodes with the profile "online" resolve names from ' +
  'outside the cluster. Check "ipfs-cluster-ctl alias ls", or use a CID'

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
