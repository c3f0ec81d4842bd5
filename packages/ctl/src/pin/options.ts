import { parsePinMode } from '@ipfs-cluster/api'
import type { PeerId, PinChanges, PinOptions } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { readExpiry, readMetadata } from '../arguments/parse.ts'
import { findPeers } from '../arguments/peer-argument.ts'
import { withPolicy } from '../arguments/policy.ts'

export const MODE_SUMMARY = 'pin mode: recursive (the entire DAG) or direct (only the root block)'

/** Values of the flags for pin options. */
export interface PinFlagValues {
  readonly replication: number
  readonly 'replication-min': number
  readonly 'replication-max': number
  readonly name: string
  readonly 'expire-in': string
  readonly metadata: readonly string[]
}

/** Pin options that are set on the command line. */
export function givenOptions(values: PinFlagValues, given: ReadonlySet<string>): Partial<PinOptions> {
  const both = values.replication
  const givesBoth = given.has('replication')
  return {
    ...((givesBoth || given.has('replication-min')) && { replicationFactorMin: both || values['replication-min'] }),
    ...((givesBoth || given.has('replication-max')) && { replicationFactorMax: both || values['replication-max'] }),
    ...(given.has('name') && { name: values.name }),
    ...(given.has('expire-in') && { expireAt: readExpiry(values['expire-in']) }),
    ...(given.has('metadata') && { metadata: readMetadata(values.metadata) })
  }
}

/** Adds `--policy`, `--mode` and `--allocations` to the other options of a pin. */
export async function withPlacement<T extends PinChanges>(
  client: ClusterClient,
  options: T,
  flags: Readonly<Record<'policy' | 'mode' | 'allocations', string>>,
  given: ReadonlySet<string>
): Promise<T> {
  return {
    ...(await withPolicy(client, options, flags, given)),
    ...(given.has('mode') && { mode: parsePinMode(flags.mode) }),
    ...(given.has('allocations') && { userAllocations: await readAllocations(client, flags.allocations) })
  }
}

async function readAllocations(client: ClusterClient, text: string): Promise<PeerId[] | null> {
  if (text === '') return null
  const { peers, problems } = await findPeers(client, text.split(','))
  if (problems.length === 0) return [...peers]
  throw new ExitError('error decoding allocations: some peer IDs could not be decoded', 1, { hints: problems })
}

/** True if a command has several pins: as arguments, or on standard input. */
export function areMany(argv: readonly string[]): boolean {
  return argv.length > 1 || argv[0] === '-'
}
