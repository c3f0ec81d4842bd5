import { REPLICATION_STATES } from '@ipfs-cluster/api'
import { arg, bool, duration, ExitError, int, string, strings } from '@ipfs-cluster/cli-kit'
import type { GoFlag } from '@ipfs-cluster/cli-kit'

/** Flags that several commands share. */

/** Source of the shell completion for peers. */
export const peers = { command: 'peer-names' }
const peer = { choices: peers, description: 'peer name, peer ID or unique ID prefix' }

export const peerArg = arg({ ...peer, required: true })

export const optionalPeerArg = arg(peer)

export const localFlag = bool({ summary: 'limit the operation to the contacted peer' })

export const nameFlag = string({ char: 'n', summary: 'name of the pin' })

export const replicationFlags = {
  replication: int({ char: 'r', summary: 'exact number of replicas. Sets both --rmin and --rmax' }),
  'replication-min': int({
    aliases: ['rmin'],
    summary: 'minimum number of replicas (-1 for every peer, 0 for the cluster default)'
  }),
  'replication-max': int({
    aliases: ['rmax'],
    summary: 'maximum number of replicas (-1 for every peer, 0 for the cluster default)'
  })
}

export const allocationsFlag = string({
  aliases: ['allocs'],
  form: 'list',
  choices: peers,
  summary: 'names or IDs of preferred peers, separated by commas'
})

export const expireInFlag = string({ summary: 'duration until the pin expires, such as 48h' })

export const metadataFlag = strings({ form: 'key', summary: 'metadata of the pin as key=value (repeatable)' })

const waitTimeoutFlag = duration({
  aliases: ['wt'],
  summary: 'timeout for --wait, such as 30s (0s for no timeout)'
})

/** @param goal - completes "wait until" */
export function waitFlags(goal: string): { wait: GoFlag<boolean>; 'wait-timeout': GoFlag<number> } {
  return { wait: bool({ char: 'w', summary: `wait until ${goal}` }), 'wait-timeout': waitTimeoutFlag }
}

/** Flags that select pins for a list. */
export const selectionFlags = {
  name: string({ char: 'n', summary: 'list only pins with this name' }),
  match: string({
    default: 'exact',
    summary: 'how to match --name: exact or partial. Use iexact or ipartial to ignore case'
  }),
  'cid-prefix': string({ helpValue: 'TEXT', summary: 'list only pins whose CID starts with this text' }),
  metadata: strings({ form: 'pair', summary: 'list only pins with this key=value in their metadata (repeatable)' }),
  replicas: string({
    form: 'list',
    choices: REPLICATION_STATES,
    summary: `filter by replication state (comma-separated): ${REPLICATION_STATES.join(', ')}`
  }),
  peer: string({ summary: 'list only pins that are allocated to this peer (name or ID)' }),
  owner: string({ summary: 'list only the pins of this user' }),
  limit: int({ summary: 'maximum number of pins to list (0 for no limit)' }),
  newest: bool({ summary: 'list the newest pins first' }),
  count: bool({ summary: 'count the pins instead of listing them' })
}

/** Further flags that select pins for `pin ls`. */
export const sizeFlags = {
  'min-size': string({ helpValue: 'SIZE', summary: 'list only pins of at least this size, such as 1GB' }),
  'max-size': string({ helpValue: 'SIZE', summary: 'list only pins of at most this size' }),
  largest: bool({ summary: 'list the largest pins first' })
}

/** Flags for the output of commands that add or remove a pin. */
export const pinResultFlags = {
  'no-status': bool({ aliases: ['ns'], summary: 'print the pin without fetching its status from the peers' }),
  wait: bool({ char: 'w', summary: 'wait for the peers to complete the operation (see --wait-limit)' }),
  'wait-limit': int({
    aliases: ['wl'],
    summary:
      'number of peers to wait for, or 0 for all. If you omit this flag, pinning waits for the minimum number of ' +
      'replicas and unpinning waits for all peers'
  }),
  'wait-timeout': waitTimeoutFlag
}

/** @throws ExitError if a flag is on the command line together with one of the others, which would be ignored */
export function refuseTogether(given: ReadonlySet<string>, flag: string, others: readonly string[]): void {
  const other = given.has(flag) ? others.find((name) => given.has(name)) : undefined
  if (other !== undefined) throw new ExitError(`error : --${flag} cannot be combined with --${other}`)
}
