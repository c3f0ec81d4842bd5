/** Adapts the messages of a peer for a volunteer, who lacks the tools and permissions of an operator. */

const HEALTH_CHECK = /^health check (?<name>\w+) is (?<state>[\w ]+): (?<text>.*?)(?:\. Next: .*)?$/s
const OPERATOR_TOOL = /ipfs-cluster-(?:ctl|service)\b|peerstore file|cluster\.enable_relay_hop/

/** The messages about addresses, IDs, the steps of a start, and single pins. */
const ROUTINE = [
  /^IPFS Cluster \S+ listening on:/,
  /^ +(?:\/|- )/,
  /^(?:Datastore backend|Cluster Peers \(|RESTAPI \(|Waiting for IPFS to be ready|IPFS is ready)/,
  /^the pinset has \S+ pins?, at height/,
  /^embedded IPFS node \w+ listening at/,
  /^(?:connected to|pinned|unpinned) \w+$/
]

const FREE_SPACE = 'free disk space, or restart the follower with a smaller budget in --storage'
const RECONNECT =
  'check the internet connection of this machine. The follower keeps its content, and reconnects by itself. If the ' +
  'problem lasts, ask the operators of the cluster'
const CHECK_DISK = 'check the disk of this machine'

/** The next step for each health check that a volunteer can act on. The other checks concern only the operators. */
function adviceByCheck(command: string): Readonly<Record<string, string>> {
  return {
    ipfs: 'if you use Kubo, start it. Otherwise, restart the follower',
    pinning: 'if you use Kubo, restart it. Otherwise, restart the follower',
    capacity: FREE_SPACE,
    storage: FREE_SPACE,
    disk: FREE_SPACE,
    commits: FREE_SPACE,
    datastore: CHECK_DISK,
    blocks: CHECK_DISK,
    pins: `the follower retries by itself. For the errors, run "${command} list"`,
    members: RECONNECT,
    discovery: RECONNECT,
    joined: RECONNECT,
    sync: RECONNECT,
    swarm: RECONNECT,
    network: 'check the internet connection of this machine',
    reachable: 'forward the swarm port of the IPFS node on your router',
    identity: 'stop the other copy of this follower',
    features: 'install a newer version of ipfs-cluster-follow',
    swarm_key: 'fix the file swarm.key of the IPFS node, and restart the follower'
  }
}

/**
 * @param command - the start of a command line for this follower
 * @returns undefined if nothing in the message concerns a volunteer
 */
export function forVolunteer(message: string, command: string): string | undefined {
  // A volunteer requests the pins of its share through a recovery, so this message is no sign of a fault.
  if (message.startsWith('recovered pins and unpins')) return undefined
  const { name, state, text } = HEALTH_CHECK.exec(message)?.groups ?? {}
  if (name === undefined) return withoutOperatorAdvice(message) || undefined
  const advice = adviceByCheck(command)[name]
  if (advice === undefined) return undefined
  return state === 'ok again' ? message : `health check ${name} is ${state}: ${text}. Next: ${advice}`
}

/** True for a message that a terminal omits, because it would bury the progress line. */
export function isRoutine(message: string): boolean {
  return ROUTINE.some((pattern) => pattern.test(message))
}

/**
 * Removes the sentences that name an operator's programs or files. Replaces `limits.storage` with its variable, because
 * a follower reads its limits only from the environment.
 */
export function withoutOperatorAdvice(message: string): string {
  const sentences = message.split(/\. (?=[A-Z])/).filter((sentence) => !OPERATOR_TOOL.test(sentence))
  return sentences.join('. ').replaceAll('limits.storage', 'CLUSTER_LIMITS_STORAGE')
}
