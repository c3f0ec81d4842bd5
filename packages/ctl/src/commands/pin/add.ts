import { parsePinMode } from '@ipfs-cluster/api'
import type { PeerId, Pin, PinOptions } from '@ipfs-cluster/api'
import { arg, bool, ExitError, string } from '@ipfs-cluster/cli-kit'
import type { FlagValues } from '@ipfs-cluster/cli-kit'
import type { BatchChange, ClusterClient } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { printPinResult } from '../../pin-result.ts'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import {
  pinResultFlags,
  allocationsFlag,
  expireInFlag,
  metadataFlag,
  nameFlag,
  replicationFlag,
  replicationMaxFlag,
  replicationMinFlag
} from '../../arguments/flags.ts'
import { readPath } from '../../arguments/parse.ts'
import { findPeers } from '../../arguments/peer-argument.ts'
import { areMany, givenOptions } from '../../pin/options.ts'
import { OverwrittenReport, pinAt } from '../../pin/overwritten.ts'

/** Feature that the Go release does not have. */
const KEEP = 'keep the options of a pin'

const flags = {
  replication: replicationFlag,
  'replication-min': replicationMinFlag,
  'replication-max': replicationMaxFlag,
  allocations: allocationsFlag,
  name: nameFlag,
  mode: string({
    default: 'recursive',
    summary: 'recursive (the whole DAG) or direct (the root block alone)'
  }),
  'expire-in': expireInFlag,
  metadata: metadataFlag,
  keep: bool({ summary: 'keep the options of an existing pin, except those that are given' }),
  file: string({ char: 'f', summary: 'pin the CIDs in this file, one on each line; - for standard input' }),
  ...pinResultFlags
}

type Values = FlagValues<typeof flags>

export class PinAddCommand extends CtlCommand {
  static override summary = 'Pin an item in the cluster'
  static override description = `
Adds a CID, or the CID of a path, to the pinset of the cluster. The peers that it is
allocated to pin it on their IPFS nodes, and retry if that fails.

Prints the status on each peer. --no-status prints the pin itself at once.

The replication factors set the number of replicas: -1 is a copy on every peer, 0 the default
of the cluster. Peers in --allocations are preferred to those that the cluster would choose.

If the item is pinned already, the given options replace all others, such as its name,
metadata and expiry. With --keep the others stay, as with "pin set".

Several CIDs are sent in one request, and their pins are printed one by one. For many, use a
file with a CID on each line and --file. "pin add -" reads standard input.
`
  static override usage = '<CID|Path>...'
  static override strict = false
  static override flags = flags
  static override args = { path: arg({ required: true, description: 'CID or path, e.g. /ipns/example.org' }) }

  async run(): Promise<number> {
    const { args, argv, flags, given } = this.input(PinAddCommand)
    if (areMany(argv, flags.file)) return this.#pinAll(argv, flags, given)
    return this.ask(async (client, output) => {
      const options = await pinOptions(client, flags, given)
      this.#warnOfMode(flags.mode)
      const path = readPath(args.path ?? '')
      const pin = flags.keep
        ? await addKeepingOptions(client, path, options)
        : await this.#overwrite(client, path, options)
      await printPinResult(client, output, pin, {
        flags,
        given,
        target: 'pinned',
        stderr: this.context.stderr
      })
    })
  }

  async #pinAll(argv: readonly string[], flags: Values, given: ReadonlySet<string>): Promise<number> {
    if (flags.wait) {
      throw new ExitError('error : --wait needs a single item: use "status --filter error,queued,pinning" instead')
    }
    const { linesOf } = await import('../../pin/lines.ts')
    const { changeMany } = await import('../../pin/many.ts')
    const lines = linesOf(argv, flags.file, this.context)
    return this.ask(async (client, output) => {
      const options = await pinOptions(client, flags, given)
      const { keep } = flags
      if (keep) await requireExtended(client, KEEP)
      const changeOf = (cid: CID): BatchChange => ({ cid, keep, ...options })
      return changeMany(client, output, this.context, { lines, changeOf, badLineStatus: 1 })
    })
  }

  /** Overwrites the options of an existing pin, as the Go release does, and reports them. */
  async #overwrite(client: ClusterClient, path: string, options: Partial<PinOptions>): Promise<Pin> {
    const before = await pinAt(client, path)
    const pin = await client.pinPath(path, options)
    const report = new OverwrittenReport(this.context.stderr)
    report.add(before, pin)
    report.finish()
    return pin
  }

  #warnOfMode(mode: string): void {
    if (mode === 'recursive' || mode === 'direct') return
    this.context.stderr.write(`warning: there is no pin mode ${JSON.stringify(mode)}: the pin is recursive\n`)
  }
}

async function addKeepingOptions(client: ClusterClient, path: string, options: Partial<PinOptions>): Promise<Pin> {
  await requireExtended(client, KEEP)
  return client.pinPath(path, options, { keep: true })
}

async function pinOptions(
  client: ClusterClient,
  flags: Values,
  given: ReadonlySet<string>
): Promise<Partial<PinOptions>> {
  return {
    ...givenOptions(flags, given),
    ...(given.has('mode') && { mode: parsePinMode(flags.mode) }),
    ...(given.has('allocations') && { userAllocations: await readAllocations(client, flags.allocations) })
  }
}

async function readAllocations(client: ClusterClient, text: string): Promise<PeerId[] | null> {
  if (text === '') return null
  const { peers, problems } = await findPeers(client, text.split(','))
  if (problems.length === 0) return [...peers]
  const hints = problems.map((problem) => `\nhint: ${problem}`).join('')
  throw new ExitError(`error decoding allocations: some peer IDs could not be decoded${hints}`)
}
