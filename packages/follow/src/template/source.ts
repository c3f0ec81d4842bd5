import { redactUrl, splitIpfsPath, tryParseCid } from '@ipfs-cluster/api'

/** Default address of Kubo's gateway. */
export const DEFAULT_GATEWAY = '127.0.0.1:8080'

/** libp2p-key, the codec of the CIDs of IPNS names. */
const LIBP2P_KEY = 0x72

/** Prefix of IPNS names that are the peer ID of an Ed25519 key. */
const PEER_ID = '12D3Koo'

/** Source of a configuration. */
export interface Source {
  readonly url: string
  /** Explains to the user how the source was interpreted; absent for a URL. */
  readonly notice?: string
}

/**
 * Parses the source of a configuration: a URL, `/ipfs/<cid>`, `/ipns/<name>`, `ipfs://<cid>`, `ipns://<name>`, a CID,
 * or else a DNSLink name. Anything but a URL is fetched through a gateway.
 *
 * @param gateway - host and port, or a URL
 */
export function readSource(given: string, gateway: string): Source {
  if (/^https?:\/\//.test(given)) return { url: given }
  const path = ipfsPath(given)
  const base = withScheme(gateway).replace(/\/+$/, '')
  const shown = redactUrl(given)
  if (path === undefined) {
    return {
      url: `${base}/ipns/${given}`,
      notice: notice(`${shown} will be assumed to be an DNSLink-powered address: /ipns/${shown}.`, gateway)
    }
  }
  return { url: base + path, notice: notice(`${shown} will be read from IPFS: ${redactUrl(path)}.`, gateway) }
}

/** Adds the scheme to a source in service.json, which the Go release omits for gateways. */
export function withScheme(source: string): string {
  return /^[a-z][a-z\d+.-]*:\/\//i.test(source) ? source : `http://${source}`
}

/** Replaces the default gateway of this machine in a URL with another one. Other URLs stay as they are. */
export function throughGateway(url: string, gateway: string): string {
  return isOnDefaultGateway(url) ? gateway + url.slice(`http://${DEFAULT_GATEWAY}`.length) : url
}

/** True for the URL of an IPFS path on the default gateway of this machine. */
export function isOnDefaultGateway(url: string): boolean {
  return ['ipfs', 'ipns'].some((namespace) => url.startsWith(`http://${DEFAULT_GATEWAY}/${namespace}/`))
}

function ipfsPath(given: string): string | undefined {
  if (/^(ip[fn]s:\/\/|\/ip[fn]s\/)./.test(given)) return `/${splitIpfsPath(given).join('/')}`
  const [root = ''] = given.split('/', 1)
  if (root.startsWith(PEER_ID)) return `/ipns/${given}`
  const cid = tryParseCid(root)
  if (cid === undefined) return undefined
  return `/${cid.code === LIBP2P_KEY ? 'ipns' : 'ipfs'}/${given}`
}

function notice(assumption: string, gateway: string): string {
  return [
    assumption,
    `It will be resolved using the local IPFS daemon's gateway (${redactUrl(gateway)}).`,
    'If this is not the case, specify the full url starting with http:// or https://.',
    '(You can override the gateway URL by setting IPFS_GATEWAY)',
    '\n'
  ].join('\n')
}
