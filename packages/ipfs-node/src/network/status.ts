/** Network problems of a node, each with a sentence for operators. The RPC command `cluster/network` returns them. */
export interface NetworkProblems {
  /** An `online` node has no connection to the public network. */
  isolated?: string
  /** The public network cannot dial an `online` node, not even through a relay. */
  unreachable?: string
  /** The configured announce addresses seem to belong to another host. */
  address?: string
  /** Provider records expire before they are renewed. */
  announcing?: string
  /** Stored blocks are verified less often than once a month. */
  scrub?: string
  /** `swarm.key` cannot be used, so the node makes no connections. */
  swarmKey?: string
}
