import { ExitError } from '@ipfs-cluster/cli-kit'
import type { CommandContext } from '@ipfs-cluster/cli-kit'
import { consensusOf, loadPeerConfig } from '@ipfs-cluster/config'
import { during } from '@ipfs-cluster/daemon'
import { directoryOf } from '../command.ts'
import type { Globals } from '../globals.ts'

/** Throws an ExitError unless the peer uses the wanted consensus. Runs before anything else, as in the Go release. */
export async function requireConsensus(wanted: 'crdt' | 'raft', context: CommandContext<Globals>): Promise<void> {
  const { config } = await during('loading configurations', () => loadPeerConfig(directoryOf(context), context.env))
  const consensus = await during('creating state manager', () => consensusOf(config))
  if (consensus === wanted) return
  throw new ExitError(`error : ${wanted} subcommands can only be run on peers initialized with ${wanted} consensus`)
}
