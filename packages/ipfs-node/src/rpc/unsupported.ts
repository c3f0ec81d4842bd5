import { KuboError } from '../errors.ts'

/** Cause and next step for any attempt to change a setting. */
export const USE_SERVICE_JSON =
  'its settings are in service.json. List them with "ipfs-cluster-service config show", edit the file, and restart the peer'

const NO_MFS =
  'it has no mutable file system (MFS). To change the files of an alias, see "ipfs-cluster-ctl alias --help"'
const NO_PUBLISHING =
  'the cluster keeps the IPNS keys and publishes their names. Use "ipfs-cluster-ctl alias publish NAME"'
const ANNOUNCES_ITSELF =
  'it announces its pins on its own schedule. Set ipfs_node.announce_strategy in service.json, and run ' +
  '"ipfs-cluster-ctl health checks" to see failures'
const NO_QUERIES =
  'it queries the DHT only for its own needs. To find out why a pin makes no progress, run "ipfs-cluster-ctl status --why CID"'
const NO_PUBSUB = 'it has no pubsub. To be notified of changes in the cluster, use "ipfs-cluster-ctl webhook add URL"'
const FIXED_PEERS = 'its permanent peers are a setting. Edit ipfs_node.bootstrap in service.json, and restart the peer'
const NO_PEER_STATS = 'it keeps no such statistics. Run "ipfs bitswap stat" for totals, or "ipfs swarm peers"'
const CLIENT_SIDE = 'the command needs no node. Run it with the ipfs program, without --api'
const MANAGED = 'the cluster peer creates, starts and stops it. Use "ipfs-cluster-service daemon"'

/**
 * Kubo's commands that the node lacks, each with the reason and an alternative. An entry also covers the subcommands
 * that the node does not implement. A test compares the table with `ipfs commands`.
 */
const UNSUPPORTED: Readonly<Record<string, string>> = {
  'bitswap/ledger': NO_PEER_STATS,
  'bitswap/reprovide': ANNOUNCES_ITSELF,
  'bitswap/wantlist': 'it does not list the wants of other nodes. For its own, run "ipfs bitswap stat"',
  bootstrap: FIXED_PEERS,
  cid: CLIENT_SIDE,
  commands: CLIENT_SIDE,
  'config/edit': USE_SERVICE_JSON,
  'config/profile': USE_SERVICE_JSON,
  'config/replace': USE_SERVICE_JSON,
  daemon: MANAGED,
  dht: NO_QUERIES,
  'dht/provide': ANNOUNCES_ITSELF,
  diag: 'it has none of the internals of Kubo. Run "ipfs-cluster-service doctor"',
  files: NO_MFS,
  filestore: 'it copies all content into its repository. List the blocks with "ipfs refs local"',
  init: MANAGED,
  key: `it has no keystore, because ${NO_PUBLISHING}`,
  log: 'it writes to the log of the cluster peer. Use "ipfs-cluster-ctl log tail"',
  mount: 'it cannot be mounted. Download content with "ipfs get"',
  multibase: CLIENT_SIDE,
  name: NO_PUBLISHING,
  'name/get': 'it does not return IPNS records. Run "ipfs name resolve"',
  'name/inspect': 'it does not return IPNS records. Run "ipfs name resolve"',
  object: 'Kubo has deprecated these commands. Use "ipfs dag get", "ipfs dag put" and "ipfs ls"',
  p2p: 'it does not forward streams. Use a tunnel, such as "ssh -L"',
  'pin/remote':
    'it is not a client of pinning services. Pin in the cluster with "ipfs pin add", or copy the pins of a service ' +
    'with "ipfs-cluster-ctl pin import --from pinning-service=URL"',
  ping: 'it does not ping on request. Run "ipfs swarm connect", then "ipfs swarm peers --latency"',
  provide: ANNOUNCES_ITSELF,
  pubsub: NO_PUBSUB,
  'repo/migrate': 'its repository needs no migrations. To check it, run "ipfs repo verify"',
  routing: NO_QUERIES,
  'routing/provide': ANNOUNCES_ITSELF,
  'routing/put': NO_PUBLISHING,
  'routing/reprovide': ANNOUNCES_ITSELF,
  shutdown: 'the cluster peer would restart it. Stop the process of "ipfs-cluster-service daemon"',
  'stats/bw': NO_PEER_STATS,
  'stats/dht': NO_PEER_STATS,
  'stats/provide': ANNOUNCES_ITSELF,
  'stats/reprovide': ANNOUNCES_ITSELF,
  'swarm/addrs/autonat': 'the cluster peer reports its reachability. Run "ipfs-cluster-ctl health checks"',
  'swarm/addrs/listen': 'it lists only the addresses that it announces. Run "ipfs swarm addrs local"',
  'swarm/filters': 'it has no address filters. To restrict its connections, set ipfs_node.profile in service.json',
  'swarm/peering': FIXED_PEERS,
  'swarm/resources': 'its resource limits are fixed. List its connections with "ipfs swarm peers"',
  update: 'it is a part of the cluster peer. Install a newer release of "ipfs-cluster-service"',
  'version/check': 'it is not Kubo. Run "ipfs-cluster-ctl version"',
  'version/deps': 'it is not Kubo. Run "ipfs-cluster-ctl version"'
}

/** Error for a command or an option. @param advice - the cause and the next step */
export function unsupported(subject: string, advice: string): KuboError {
  return new KuboError(`the embedded IPFS node does not support ${subject}: ${advice}`)
}

/** Error for a path of the mutable file system. */
export function noMfs(subject: string): KuboError {
  return unsupported(subject, NO_MFS)
}

/**
 * Explains why a command cannot run.
 *
 * @param path - path below `/api/v0/` that is not among `supported`
 * @returns undefined if the command does not exist in Kubo either
 */
export function findRefusal(path: string, supported: readonly string[]): KuboError | undefined {
  const name = `"${path.replaceAll('/', ' ')}"`
  const subcommands = supported.filter((each) => each.startsWith(`${path}/`)).map((each) => each.slice(path.length + 1))
  if (subcommands.length > 0) {
    return new KuboError(`${name} is a group of commands: add one of ${subcommands.join(', ')}`)
  }
  // The closest entry wins. Below a supported command, the rest of the path is its argument.
  for (let at = path; at !== '' && !supported.includes(at); at = at.slice(0, Math.max(0, at.lastIndexOf('/')))) {
    if (Object.hasOwn(UNSUPPORTED, at)) return unsupported(name, UNSUPPORTED[at] ?? '')
  }
  return undefined
}

/** Rules for Kubo's options that announce content at once. */
export const FAST_PROVIDE = {
  'fast-provide-dag': { refused: 'it announces new pins within seconds. Omit the option' },
  'fast-provide-root': { refused: 'it announces new pins within seconds. Omit the option' },
  'fast-provide-wait': { refused: 'it announces new pins in the background. Omit the option' }
} as const
