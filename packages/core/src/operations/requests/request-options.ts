import { ClusterError, hasFactors, labelsSize, LIMITS, normalizeLabels, readableSize, Time } from '@ipfs-cluster/api'
import type { AddParams, Multiaddr, PinOptions } from '@ipfs-cluster/api'
import { multiaddr } from '@multiformats/multiaddr'
import { publicIp } from '../../network/nat/addresses.ts'
import { withoutControl } from '../../state/index.ts'
import { checkExpiry } from '../pin/pin-checks.ts'
import type { RequestLabels } from './interface.ts'

/** Protocols that can follow the IP address of an origin. Others, such as `sni`, can name another host. */
const TRANSPORTS = new Set('tcp udp quic-v1 webtransport webrtc-direct certhash tls ws wss p2p p2p-circuit'.split(' '))

/** The maximum number of origins that an IPFS node dials. */
const MAX_ORIGINS = 10

const USE_POLICY =
  'Omit the option, or select a placement policy with --policy. "ipfs-cluster-ctl whoami" lists the policies that an administrator has allowed'

/**
 * Checks the options that a user has given for a pin, and returns its labels.
 *
 * @throws ClusterError `ERR_FORBIDDEN` if an option is reserved for operators, `ERR_BAD_REQUEST` if the labels are too
 *   large, `ERR_EXPIRED` if the expiry has passed
 */
export function labelsOf(options: PinOptions): RequestLabels {
  const labels = normalizeLabels(withoutControl(options))
  refuseAny(
    { 'replication factors': hasFactors(options), allocations: (options.userAllocations ?? []).length > 0 },
    USE_POLICY
  )
  refuseAny({ 'the pin mode': options.mode !== 'recursive' })
  if (labelsSize(labels) > LIMITS.userLabels) {
    throw new ClusterError(
      'ERR_BAD_REQUEST',
      `the name, metadata and origins exceed ${readableSize(LIMITS.userLabels)}. Shorten --name or --metadata, or use fewer entries`
    )
  }
  checkExpiry(options, Time.now())
  return labels
}

/** Like {@link labelsOf}, for an upload. */
export function labelsOfAdd(params: AddParams): RequestLabels {
  refuseAny({ redundancy: params.redundancy !== 'none' }, USE_POLICY)
  refuseAny({ sharding: params.shard, 'no-pin': params.noPin, nocopy: params.noCopy })
  return labelsOf(params)
}

/**
 * Returns the origins that IPFS nodes may dial for a user. A DNS name could resolve to a private address. Other origins
 * are dropped without an error, because `ipfs pin remote add` sends all addresses of the client.
 */
export function publicOrigins(origins: readonly Multiaddr[]): Multiaddr[] {
  return origins.filter(isPublic).slice(0, MAX_ORIGINS)
}

function isPublic(origin: Multiaddr): boolean {
  try {
    const address = multiaddr(origin)
    const [, ...rest] = address.getComponents()
    return publicIp(address) !== undefined && rest.every(({ name }) => TRANSPORTS.has(name))
  } catch {
    return false
  }
}

function refuseAny(isSet: Readonly<Record<string, boolean>>, next = 'Omit the option'): void {
  const option = Object.keys(isSet).find((name) => isSet[name])
  if (option !== undefined) throw new ClusterError('ERR_FORBIDDEN', `the role "user" cannot set ${option}. ${next}`)
}
