import { resolve } from 'node:path'
import { createSecureContext } from 'node:tls'
import { parseByteSize, parseTags } from '@ipfs-cluster/api'
import type { Multiaddr } from '@ipfs-cluster/api'
import { bool, ExitError, string, strings } from '@ipfs-cluster/cli-kit'
import type { FlagMap, FlagValues } from '@ipfs-cluster/cli-kit'
import { applyEnvironment, IPFS_NODE_PROFILES, withIpv6 } from '@ipfs-cluster/config'
import type { Environment, ServiceConfig } from '@ipfs-cluster/config'
import { during } from '@ipfs-cluster/daemon'
import { tcpAddress } from '@ipfs-cluster/p2p/multiaddr'
import { readUserText } from '@ipfs-cluster/runtime'
import { randomizePorts } from './random-ports.ts'

/** The flags of `init` that describe one machine, and so also apply to a peer that joins. */
export const machineFlags = {
  randomports: bool({ summary: 'configure random ports to listen on instead of defaults' }),
  'embedded-ipfs': bool({ summary: 'use the embedded IPFS node instead of a separate Kubo daemon' }),
  'ipfs-profile': string({
    summary: "network profile of the embedded IPFS node: 'online', 'private', 'loopback' or 'offline'"
  }),
  storage: string({ summary: 'maximum disk space for the IPFS node, such as 500GB' }),
  tag: strings({ form: 'pair', summary: 'tag of this peer, such as region=eu (repeatable)' }),
  'api-address': string({ summary: 'address at which the REST API listens, such as 0.0.0.0:9094' }),
  'tls-cert': string({ summary: 'file with the TLS certificate of the REST API' }),
  'tls-key': string({ summary: 'file with the private key of that certificate' })
} satisfies FlagMap

type MachineFlags = FlagValues<typeof machineFlags>

/**
 * Applies the environment and the flags to a configuration.
 *
 * @throws ExitError for an invalid value
 */
export async function configureMachine(
  base: ServiceConfig,
  flags: MachineFlags,
  { env, requiresCredentials }: { env: Environment; requiresCredentials: boolean }
): Promise<ServiceConfig> {
  if (flags.randomports) await during('randomizing ports', () => randomizePorts(base))
  const config = await during('applying environment variables to configuration', () => applyEnvironment(base, env))
  const { restapi } = config.api
  const { tags } = config.informer
  if (flags.storage !== '') config.limits.storage = readStorage(flags.storage)
  if (flags['ipfs-profile'] !== '') setProfile(config, flags['ipfs-profile'])
  const added = await during('parsing --tag', () => parseTags(flags.tag))
  if (flags.tag.length > 0 && tags !== undefined) tags.tags = { ...tags.tags, ...added }
  if (restapi === undefined) return config
  if (flags['api-address'] !== '') {
    const addresses = [readAddress(flags['api-address'])]
    // An IPv6 address is often public, so an API without credentials listens only where the operator has requested.
    restapi.httpListenMultiaddress = requiresCredentials ? withIpv6(addresses) : addresses
  }
  if (flags['tls-cert'] !== '' || flags['tls-key'] !== '') Object.assign(restapi, await checkedTlsFiles(flags))
  return config
}

function setProfile({ ipfsNode }: ServiceConfig, text: string): void {
  const profile = IPFS_NODE_PROFILES.find((word) => word === text)
  if (profile === undefined)
    throw new ExitError(`error : --ipfs-profile must be one of ${IPFS_NODE_PROFILES.join(', ')}`)
  if (ipfsNode === undefined) throw new ExitError('error : --ipfs-profile requires --embedded-ipfs')
  ipfsNode.profile = profile
}

function readStorage(text: string): number {
  if (/^\s*[1-9]\d{0,5}\s*$/.test(text)) throw new ExitError(`error : --storage needs a unit, as in ${text.trim()}GB`)
  try {
    return parseByteSize(text)
  } catch {
    throw new ExitError(`error : --storage ${JSON.stringify(text)} is not a size such as 500GB or 2TiB`)
  }
}

/** Accepts a multiaddress, or an IP address with a port. */
function readAddress(text: string): Multiaddr {
  const [, ip4, ip6, port] = /^(?:([\d.]+)|\[([\da-f:]+)\]):(\d+)$/i.exec(text) ?? []
  const host = ip4 === undefined ? `ip6/${ip6}` : `ip4/${ip4}`
  const address = port === undefined ? text : `/${host}/tcp/${port}`
  if (tcpAddress(address) !== undefined) return address
  throw new ExitError(`error : --api-address ${JSON.stringify(text)} is not an address such as 0.0.0.0:9094`)
}

async function checkedTlsFiles(flags: MachineFlags): Promise<{ sslCertFile: string; sslKeyFile: string }> {
  if (flags['tls-cert'] === '' || flags['tls-key'] === '')
    throw new ExitError('error : --tls-cert and --tls-key must be set together')
  const sslCertFile = resolve(flags['tls-cert'])
  const sslKeyFile = resolve(flags['tls-key'])
  await during('loading the TLS certificate and its key', async () =>
    createSecureContext({ cert: await readUserText(sslCertFile), key: await readUserText(sslKeyFile) })
  )
  return { sslCertFile, sslKeyFile }
}
