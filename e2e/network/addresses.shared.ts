import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from '../harness/directory.ts'
import { mockIpfs } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { Peer } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'

/** Each peer has a namespace of its own, so the port is free. */
const TCP = '/tcp/7000'
const V4 = `/ip4/127.0.0.1${TCP}`

/** Forms of a listen address, each with the hosts at which it must accept connections. `DIR` is a directory. */
export const LISTEN_FORMS = {
  ip4: [V4, '127.0.0.1'],
  ip6: [`/ip6/::1${TCP}`, '[::1]'],
  zone: [`/ip6zone/lo/ip6/::1${TCP}`, '[::1]'],
  dns: [`/dns/localhost${TCP}`, '127.0.0.1'],
  dns4: [`/dns4/localhost${TCP}`, '127.0.0.1'],
  http: [`${V4}/http`, '127.0.0.1'],
  ws: [`${V4}/ws`, '127.0.0.1'],
  wss: [`${V4}/tls/ws`, '127.0.0.1'],
  unix: ['/unixDIR/7000', 'unix'],
  quic: ['/ip4/127.0.0.1/udp/7000/quic', '127.0.0.1'],
  unknownName: [`/dns4/nowhere.invalid${TCP}`, 'nowhere.invalid'],
  foreign: [`/ip4/192.0.2.1${TCP}`, '192.0.2.1'],
  dualStack: [`/ip4/0.0.0.0${TCP},/ip6/::${TCP}`, '127.0.0.1', '[::1]'],
  dualStackWs: [`/ip6/::${TCP}/ws,/ip4/0.0.0.0${TCP}/ws`, '127.0.0.1', '[::1]'],
  duplicate: [`${V4},${V4}`, '127.0.0.1'],
  overlap: [`${V4},/ip4/0.0.0.0${TCP}`, '127.0.0.1', '127.0.0.2'],
  withQuic: [`/ip4/127.0.0.1/udp/7000/quic-v1,${V4}`, '127.0.0.1']
} as const

export type ListenForm = keyof typeof LISTEN_FORMS

const HOSTS = ['ip4', 'ip6', 'zone', 'dns', 'dns4'] as const
const LIBP2P = [...HOSTS, 'ws', 'dualStack', 'dualStackWs', 'duplicate', 'overlap', 'withQuic'] as const
const HTTP = [...HOSTS, 'http', 'unix', 'dualStack'] as const

/** Listen settings with the forms that work. All other forms fail with an error that names the address. */
export const LISTEN_SETTINGS: Readonly<Record<string, readonly ListenForm[]>> = {
  CLUSTER_LISTENMULTIADDRESS: LIBP2P,
  CLUSTER_RESTAPI_LIBP2PLISTENMULTIADDRESS: LIBP2P,
  CLUSTER_PINSVCAPI_LIBP2PLISTENMULTIADDRESS: LIBP2P,
  CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: HTTP,
  CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS: HTTP,
  CLUSTER_IPFSPROXY_LISTENMULTIADDRESS: HTTP,
  CLUSTER_METRICS_PROMETHEUSENDPOINT: [...HOSTS, 'http'],
  CLUSTER_IPFSNODE_APIMULTIADDRESS: [...HOSTS, 'http'],
  CLUSTER_IPFSNODE_GATEWAYMULTIADDRESS: [...HOSTS, 'http'],
  CLUSTER_IPFSNODE_SWARMMULTIADDRESS: [...HOSTS, 'dualStack', 'withQuic']
}

/**
 * Starts a peer with each form of a listen address.
 *
 * @returns by form: `works`, `refused` for exit code 1 with an error that names the address, or else what happened
 */
export async function tryListening(
  variable: string,
  forms: readonly ListenForm[],
  bins: string
): Promise<Record<string, string>> {
  await using stack = new AsyncDisposableStack()
  const directory = stack.use(temporaryDirectory()).path
  const namespace = stack.use(await Namespace.open())
  const ipfs = stack.adopt(await mockIpfs(namespace), (node) => node.stop())
  const peer = await Peer.init({
    directory,
    namespace,
    bins,
    ...(!variable.includes('IPFSNODE') && { ipfsPort: ipfs.port })
  })
  peer.env['CLUSTER_METRICS_ENABLESTATS'] = String(variable.includes('METRICS'))
  if (variable.includes('LIBP2P')) {
    const api = variable.slice(0, variable.lastIndexOf('_'))
    const { id, private_key: key } = JSON.parse(readFileSync(join(directory, 'peer/identity.json'), 'utf8')) as Record<
      string,
      string
    >
    Object.assign(peer.env, { [`${api}_ID`]: id, [`${api}_PRIVATEKEY`]: key })
  }
  const outcomes: Record<string, string> = {}
  for (const form of forms) {
    const [address, ...hosts] = LISTEN_FORMS[form]
    peer.env[variable] = address.replace('DIR', directory)
    if (variable === 'CLUSTER_IPFSNODE_APIMULTIADDRESS')
      peer.env['CLUSTER_IPFSHTTP_NODEMULTIADDRESS'] = hosts[0] === '[::1]' ? LISTEN_FORMS.ip6[0] : V4
    outcomes[form] = await outcomeOf(peer, hosts).finally(() => peer.killWithNode())
  }
  return outcomes
}

async function outcomeOf(peer: Peer, hosts: readonly string[]): Promise<string> {
  try {
    await peer.start()
  } catch {
    const error = /^(?:error|Failed).*/ms.exec(peer.daemon.stderr)?.[0] ?? ''
    return peer.daemon.child.exitCode === 1 && error.includes('7000') ? 'refused' : `failed: ${error}`
  }
  for (const host of hosts) {
    const target = host === 'unix' ? [join(peer.directory, '7000')] : [7000, host.replace(/[[\]]/g, '')]
    const script = `net.connect(...${JSON.stringify(target)}, () => process.exit())`
    if ((await runProgram(process.execPath, ['-e', script], { prefix: peer.prefix })).code !== 0)
      return `ready, but not at ${host}`
  }
  return 'works'
}
