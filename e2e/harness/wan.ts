import { Namespace } from './namespace.ts'

/**
 * How a host is attached to a {@link Wan}.
 *
 * - `public`: a public address.
 * - `lan`: a private address that the other hosts reach.
 * - `nat`: behind a NAT router of its own, with outbound connections only.
 * - `forwarded`: behind a NAT router that forwards ports, as a container or a cloud machine is.
 */
export type HostKind = 'public' | 'lan' | 'nat' | 'forwarded'

/** Options of {@link Wan.addHost}. */
export interface HostOptions {
  /**
   * Gives a `public` host a global IPv6 address, and no IPv4 address.
   *
   * @default false
   */
  ipv6?: boolean
  /**
   * TCP and UDP ports that the router of a `forwarded` host forwards.
   *
   * @default all ports
   */
  forwardedPorts?: readonly number[]
}

/** A host of a {@link Wan}. */
export interface WanHost {
  /** Runs the programs of the host. */
  namespace: Namespace
  /** Address that the other hosts see: behind NAT, that of the router. */
  ip: string
  /** Namespace of its NAT router, if it has one. */
  router?: Namespace
  /** Connects or disconnects the uplink. Packets are dropped silently; the interface stays up. */
  plug(isIn: boolean): void
}

/** Address of every host behind a router. */
export const PRIVATE_IP = '192.168.1.2'
/** Address of every router in the network of its host. */
export const ROUTER_IP = '192.168.1.1'
const FIRST_OCTET = 40

/**
 * A model of the Internet: network namespaces on one bridge, with no link to any other network. Each host has its own
 * first octet, because DHTs and AutoNAT count the hosts of one network only once. Needs nftables.
 */
export class Wan implements AsyncDisposable {
  /** Namespace of the bridge, for services that all IPv4 hosts reach at {@link ip}. */
  readonly namespace: Namespace
  readonly ip: string = `${FIRST_OCTET}.0.0.1`
  readonly #namespaces: Namespace[] = []
  #octet = FIRST_OCTET

  private constructor(namespace: Namespace) {
    this.namespace = namespace
    this.#namespaces.push(namespace)
  }

  static async open(): Promise<Wan> {
    const wan = new Wan(await Namespace.open())
    ip(wan.namespace, 'link add wan type bridge mcast_snooping 0')
    configure(wan.namespace, 'wan', wan.ip)
    return wan
  }

  /** Adds a host. It is removed with the `Wan`. */
  async addHost(kind: HostKind, { ipv6 = false, forwardedPorts }: HostOptions = {}): Promise<WanHost> {
    if (ipv6 && kind !== 'public') throw new Error('only a public host can have IPv6')
    const octet = ++this.#octet
    const ipv4 = kind === 'lan' ? `10.0.0.${octet}` : `${octet}.0.0.1`
    const address = ipv6 ? `2a${octet}::1` : ipv4
    const edge = await this.#openNamespace()
    const link = `v${octet}`
    ip(this.namespace, `link add ${link} type veth peer name eth0 netns ${edge.pid}`)
    ip(this.namespace, `link set ${link} master wan up`)
    configure(edge, 'eth0', address)
    const plug = (isIn: boolean): void => ip(this.namespace, `link set ${link} ${isIn ? 'master wan' : 'nomaster'}`)
    if (kind === 'public' || kind === 'lan') return { namespace: edge, ip: address, plug }
    const namespace = await this.#openNamespace()
    route(edge, namespace, kind === 'forwarded' ? forwardingRule(forwardedPorts) : '')
    return { namespace, router: edge, ip: address, plug }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#namespaces.map((namespace) => namespace[Symbol.asyncDispose]()))
  }

  async #openNamespace(): Promise<Namespace> {
    const namespace = await Namespace.open()
    this.#namespaces.push(namespace)
    return namespace
  }
}

function ip(namespace: Namespace, command: string): void {
  namespace.run('ip', ...command.split(' '))
}

/** Gives an interface an address, and routes everything through it. */
function configure(namespace: Namespace, device: string, address: string): void {
  const isIpv6 = address.includes(':')
  ip(namespace, isIpv6 ? `address add ${address}/128 dev ${device} nodad` : `address add ${address}/32 dev ${device}`)
  ip(namespace, `link set ${device} up`)
  ip(namespace, `${isIpv6 ? '-6' : '-4'} route add default dev ${device}`)
}

function forwardingRule(ports: readonly number[] | undefined): string {
  const selection = ports === undefined ? '' : `th dport { ${ports.join(', ')} }`
  return `iifname eth0 meta l4proto { tcp, udp } ${selection} dnat to ${PRIVATE_IP};`
}

/** Puts a host behind a NAT router, which drops unsolicited packets as home routers do. */
function route(router: Namespace, host: Namespace, forwarding: string): void {
  ip(router, `link add lan type veth peer name eth0 netns ${host.pid}`)
  ip(router, `address add ${ROUTER_IP}/24 dev lan`)
  ip(router, 'link set lan up')
  ip(host, `address add ${PRIVATE_IP}/24 dev eth0`)
  ip(host, 'link set eth0 up')
  ip(host, `route add default via ${ROUTER_IP}`)
  router.run('sh', '-c', 'echo 1 > /proc/sys/net/ipv4/ip_forward')
  router.run(
    'nft',
    `table ip nat {
      chain out { type nat hook postrouting priority 100; oifname eth0 masquerade; }
      chain in { type nat hook prerouting priority -100; ${forwarding} }
      chain own { type filter hook input priority 0; iifname eth0 drop; }
    }`
  )
}
