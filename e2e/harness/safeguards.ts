/**
 * Settings of repair, the trash and the audit, as environment variables. Every peer of this project starts with
 * {@link SAFEGUARDS}. A test that needs something else adds one of the other constants, with its reason.
 */

type Environment = Readonly<Record<string, string>>

/** All safeguards are on, as `init --embedded-ipfs` and `init --production` ship them, but act within seconds. */
export const SAFEGUARDS: Environment = {
  CLUSTER_DISABLEREPINNING: 'false',
  CLUSTER_REPAIR_AFTER: '5s',
  CLUSTER_REPAIR_RELEASEAFTER: '1s',
  CLUSTER_TRASHRETENTION: '3s',
  CLUSTER_STATELESS_AUDITINTERVAL: '1s'
}

/** Repair is on, but its grace period outlasts the test, as the shipped one outlasts a reboot. */
export const LONG_GRACE_PERIOD: Environment = { CLUSTER_REPAIR_AFTER: '1h' }

/** The trash keeps content for the shipped period, which outlasts the test. */
export const LONG_TRASH_RETENTION: Environment = { CLUSTER_TRASHRETENTION: '24h' }

/** Replicas and shards stay allocated to a peer that is down. */
export const NO_REPAIR: Environment = { ...LONG_GRACE_PERIOD, CLUSTER_DISABLEREPINNING: 'true' }

/** A removed pin leaves the IPFS node at once. */
export const NO_TRASH: Environment = { CLUSTER_TRASHRETENTION: '0s' }

/** A pin that the IPFS node loses stays lost until the next recovery. */
export const NO_AUDIT: Environment = { CLUSTER_STATELESS_AUDITINTERVAL: '0s' }

/** The behavior of the Go release, which has no trash and no audit, and does not repair by default. */
export const GO_DEFAULTS: Environment = { ...NO_REPAIR, ...NO_TRASH, ...NO_AUDIT }
