import { parsePath } from '@ipfs-cluster/dag/read'
import { base32 } from 'multiformats/bases/base32'
import { base36 } from 'multiformats/bases/base36'
import { canonicalName, isDomain } from '../names/ipns.ts'
import { GatewayError } from './errors.ts'
import type { ContentRoot } from './interface.ts'

const MAX_LABEL_LENGTH = 63

/** Host of the form `LABEL.NAMESPACE.GATEWAY`. */
export interface Subdomain {
  label: string
  namespace: ContentRoot['namespace']
  gateway: string
}

export function parseSubdomain(host: string, gateways: readonly string[]): Subdomain | undefined {
  for (const gateway of gateways) {
    for (const namespace of ['ipfs', 'ipns'] as const) {
      const suffix = `.${namespace}.${gateway}`
      if (host.endsWith(suffix)) return { label: host.slice(0, -suffix.length), namespace, gateway }
    }
  }
  return undefined
}

/**
 * Parses a CID, an IPNS name, or a domain, which may be inlined in one label.
 *
 * @throws KuboError if the text is not a valid root in the namespace
 */
export function parseRoot(namespace: ContentRoot['namespace'], text: string): ContentRoot {
  if (namespace === 'ipfs') return { namespace, cid: parsePath(`/ipfs/${text}`).root }
  const name = isDomain(text) ? text : text.replace(/--?/g, (dashes) => (dashes === '-' ? '.' : '-'))
  return { namespace, name: canonicalName(name) }
}

/**
 * Encodes a root as a single DNS label, which a wildcard certificate covers.
 *
 * @throws GatewayError if it does not fit
 */
export function labelOf(root: ContentRoot): string {
  const label = encodeRoot(root)
  if (label.length <= MAX_LABEL_LENGTH) return label
  const kind = root.namespace === 'ipns' && isDomain(root.name) ? 'DNSLink name' : 'CID'
  throw new GatewayError(
    400,
    `${kind} incompatible with DNS label length limit of ${MAX_LABEL_LENGTH}: ${label}. Use a path gateway`
  )
}

function encodeRoot(root: ContentRoot): string {
  if (root.namespace === 'ipns') return root.name.replaceAll('-', '--').replaceAll('.', '-')
  const cid = root.cid.toV1()
  const text = base32.encode(cid.bytes)
  return text.length <= MAX_LABEL_LENGTH ? text : base36.encode(cid.bytes)
}
