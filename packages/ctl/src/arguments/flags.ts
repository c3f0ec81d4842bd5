import { REPLICATION_STATES } from '@ipfs-cluster/api'
import { arg, bool, duration, int, string, strings } from '@ipfs-cluster/cli-kit'

/** Flags that several commands share. */

/** Source of the shell completion for peers. */
export const peers = { command: 'peer-names' }
const peer = { choices: peers, description: 'name or ID of the peer, or the beginning of its ID' }

export const peerArg = arg({ ...peer, required: true })

export const optionalPeerArg = arg(peer)

export const localFlag = bool({ summary: 'only on the contacted peer' })

export const nameFlag = string({ char: 'n', summary: 'name of the pin' })

export const replicationMinFlag = int({
  aliases: ['rmin'],
  summary: 'smallest number of replicas; -1: on every peer, 0: default of the cluster'
})

export const replicationMaxFlag = int({
  aliases: ['rmax'],
  summary: 'largest number of replicas; -1: on every peer, 0: default of the cluster'
})

export const allocationsFlag = string({
  aliases: ['allocs'],
  choices: peers,
  summary: 'names or IDs of preferred peers, separated by commas'
})

export const expireInFlag = string({ summary: 'duration until the pin expires, such as 48h' })

export const metadataFlag = strings({ summary: 'metadata of the pin as key=value; may be repeated' })

export const waitTimeoutFlag = duration({
  aliases: ['wt'],
  summary: 'time limit for --wait, such as 30s; 0s: none'
})

export const replicationFlag = int({
  char: 'r',
  summary: 'number of replicas; sets both --replication-min and --replication-max'
})

/** Flags that select pins for a list. */
export const selectionFlags = {
  name: string({ char: 'n', summary: 'only pins with this name' }),
  match: string({
    default: 'exact',
    summary: 'comparison of --name: exact or partial, or iexact and ipartial to ignore case'
  }),
  meta: strings({ summary: 'only pins with this key=value in their metadata; may be repeated' }),
  replicas: string({
    choices: REPLICATION_STATES,
    summary: `only pins that lack replicas; separated by commas: ${REPLICATION_STATES.join(', ')}`
  }),
  limit: int({ summary: 'largest number of items; 0: all' }),
  newest: bool({ summary: 'list the newest pins first' }),
  count: bool({ summary: 'print the number of items instead of the items' })
}

/** Flags for the output of commands that add or remove a pin. */
export const pinResultFlags = {
  'no-status': bool({ aliases: ['ns'], summary: 'print the pin at once instead of its status' }),
  wait: bool({ char: 'w', summary: 'wait until enough peers are done' }),
  'wait-limit': int({ aliases: ['wl'], summary: 'number of peers to --wait for; 0: as many as the pin needs' }),
  'wait-timeout': waitTimeoutFlag
}
