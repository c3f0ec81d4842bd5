import { FreePorts } from '@ipfs-cluster/runtime/free-ports'

/** Default ports of the programs by service. */
const DEFAULT_PORTS = {
  'cluster swarm': 9096,
  'REST API': 9094,
  'IPFS proxy': 9095,
  'pinning API': 9097,
  'IPFS RPC': 5001,
  'IPFS gateway': 8080,
  'IPFS swarm': 4001
} as const

/** Ports of a peer by service. */
export type Ports = Record<keyof typeof DEFAULT_PORTS, number>

/** A preferred port that is in use. */
export interface BusyPort {
  /** Index of the peer. */
  peer: number
  name: keyof Ports
  port: number
  /** The port used instead. */
  instead: number
}

/** Difference between the ports of two peers: 9194, 9294, 9394. */
const STEP = 100

const NAMES = Object.keys(DEFAULT_PORTS) as (keyof Ports)[]

/**
 * Returns the preferred ports of the peers, replaced by free ones where they are in use. No peer gets the default ports,
 * on which it would receive the cron jobs of a real peer that is stopped.
 */
export async function choosePorts(peers: number): Promise<{ ports: Ports[]; busy: BusyPort[] }> {
  const busy: BusyPort[] = []
  const ports = await choose(peers, async (name, peer, free) => {
    const port = DEFAULT_PORTS[name] + (peer + 1) * STEP
    return await free.reserve(port).catch(async () => {
      const instead = await free.tcp()
      busy.push({ peer, name, port, instead })
      return instead
    })
  })
  return { ports, busy }
}

/** Returns free ports for the peers. */
export async function freePorts(peers: number): Promise<Ports[]> {
  return await choose(peers, (_name, _peer, free) => free.tcp())
}

async function choose(
  peers: number,
  pick: (name: keyof Ports, peer: number, free: FreePorts) => Promise<number>
): Promise<Ports[]> {
  await using free = new FreePorts()
  const chosen: Ports[] = []
  for (let peer = 0; peer < peers; peer++) {
    const ports: Ports = { ...DEFAULT_PORTS }
    for (const name of NAMES) ports[name] = await pick(name, peer, free)
    chosen.push(ports)
  }
  return chosen
}
