import { ExitError } from '@ipfs-cluster/cli-kit'

/** Parses the value of `--consensus`. @throws ExitError if the value is neither `raft` nor `crdt` */
export function readConsensus(text: string): 'raft' | 'crdt' {
  if (text === 'raft' || text === 'crdt') return text
  throw new ExitError("error choosing consensus: flag value must be set to 'raft' or 'crdt'")
}
