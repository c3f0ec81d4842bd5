/**
 * The commands that the connector sends to an IPFS node, and the time limit of each. `KuboRpc` sends no other command, and
 * callers cannot change a limit, so no call can wait forever.
 */
import type { CallTimeoutKind } from './call-timeout.ts'

/** The options of `ipfs_connector.ipfshttp` that limit calls. */
export type TimeoutSetting = 'ipfs_request_timeout' | 'pin_timeout' | 'unpin_timeout' | 'repogc_timeout'

/** Milliseconds by setting; 0 disables a limit. */
export type Timeouts = Readonly<Record<TimeoutSetting, number>>

/** The time limit of a command. */
export interface CallLimit {
  readonly kind: CallTimeoutKind
  readonly setting: TimeoutSetting
  /**
   * True if Kubo blocks changes to its pins until the response has been read. The call then also ends if its reader
   * pauses for `READER_TIMEOUT`.
   *
   * @default false
   */
  readonly blocksPins?: boolean
}

const SHORT: CallLimit = { kind: 'total', setting: 'ipfs_request_timeout' }
const STREAMED: CallLimit = { kind: 'idle', setting: 'ipfs_request_timeout' }

export const CALL_LIMITS = {
  id: SHORT,
  'pin/add': { kind: 'progress', setting: 'pin_timeout' },
  // An update reports no progress. After its deadline, the pin continues as `pin/add`.
  'pin/update': { kind: 'total', setting: 'pin_timeout' },
  'pin/rm': { kind: 'total', setting: 'unpin_timeout' },
  'pin/ls': { ...STREAMED, blocksPins: true },
  'repo/gc': { kind: 'total', setting: 'repogc_timeout', blocksPins: true },
  'repo/stat': SHORT,
  'bitswap/stat': SHORT,
  // The call can wait behind other blocks that the node fetches.
  'block/get': { kind: 'progress', setting: 'ipfs_request_timeout' },
  'block/put': SHORT,
  'block/rm': SHORT,
  'block/stat': SHORT,
  config: SHORT,
  'dag/export': STREAMED,
  'dag/import': STREAMED,
  'dag/stat': STREAMED,
  'diag/sys': SHORT,
  'files/stat': SHORT,
  refs: STREAMED,
  resolve: SHORT,
  'routing/get': SHORT,
  'routing/put': SHORT,
  'swarm/addrs/listen': SHORT,
  'swarm/connect': SHORT,
  'swarm/disconnect': SHORT,
  'swarm/peering/add': SHORT,
  'swarm/peering/ls': SHORT,
  'swarm/peering/rm': SHORT,
  'swarm/peers': SHORT,
  // Only the embedded node supports the following commands.
  'cluster/accepted-losses': SHORT,
  'cluster/compare': STREAMED,
  'cluster/ipns-get': SHORT,
  'cluster/ipns-put': SHORT,
  'cluster/members': SHORT,
  'cluster/missing': SHORT,
  'cluster/network': SHORT,
  // The node sends heartbeats while it waits for the sender, whose own calls have limits.
  'cluster/receive': STREAMED,
  'cluster/send': STREAMED
} as const satisfies Record<string, CallLimit>

export type NodeCommand = keyof typeof CALL_LIMITS

/** The part of a URL after `/api/v0/`. */
export type CallPath = NodeCommand | `${NodeCommand}?${string}`

/** @throws TypeError if the command has no row in {@link CALL_LIMITS} */
export function limitOf(path: CallPath): CallLimit {
  const [command = ''] = path.split('?', 1)
  if (!Object.hasOwn(CALL_LIMITS, command)) throw new TypeError(`the command ${command} has no time limit`)
  return CALL_LIMITS[command as NodeCommand]
}
