import { randomBytes } from 'node:crypto'
import { open } from 'node:fs/promises'
import { findUnsupported, parsePeerId } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { arg, bool, ExitError, int, LiveLine, Prompt, string } from '@ipfs-cluster/cli-kit'
import { fileFailure, loadFacts } from '@ipfs-cluster/config'
import type { PeerConfig } from '@ipfs-cluster/config'
import { addAllocated, markLost } from '@ipfs-cluster/core/internal-do-not-import/controllers/placement'
import { importState } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { ImportTarget } from '@ipfs-cluster/core/internal-do-not-import/state'
import { during } from '@ipfs-cluster/daemon'
import { streamUserText } from '@ipfs-cluster/runtime'
import { knownAddresses } from '../../known-addresses.ts'
import { warnOfShortenedExpiries } from '../../state/shortened-expiries.ts'
import { StateCommand } from '../../state/state-command.ts'
import type { StoppedPeer } from '../../state/stopped-peer.ts'

const QUESTION = 'The pinset (state) of this peer will be replaced. Continue? [y/n]:'

/**
 * The size in bytes of the nonce that makes the deltas of this import differ from an earlier import of the same pins.
 */
const NONCE_SIZE = 16

export class StateImport extends StateCommand {
  static override summary = "load the state from a file produced by 'export'"
  static override usage = '[file]'
  static override args = { file: arg({ description: 'file to import (default: standard input)' }) }
  static override flags = {
    force: bool({ char: 'f', summary: 'skips confirmation prompt' }),
    replication: int({ summary: 'Overwrite both replication factors for all pins on import' }),
    'replication-min': int({ aliases: ['rmin'], summary: 'Overwrite replication-factor-min for all pins on import' }),
    'replication-max': int({ aliases: ['rmax'], summary: 'Overwrite replication-factor-max for all pins on import' }),
    allocations: string({
      aliases: ['allocs'],
      summary: 'Overwrite allocations for all pins on import. Comma-separated list of peer IDs'
    })
  }
  static override description = `
Replaces this peer's pinset with the contents of an exported file. Stop the
peer before you run this command. If the file contains an error, the command
reports the line number and leaves the pinset unchanged.

With CRDT consensus, the imported pins are merged into the cluster's pinset
when the peer starts. A pin that other peers already have can keep its old
options, so change those with "ipfs-cluster-ctl pin set".

With Raft, you must import the same export on every member. The command reads
the list of members from the peerstore file.

Pins that the file lacks stay on the IPFS node. List them with
"ipfs-cluster-ctl ipfs untracked". In a new cluster, this peer reallocates the
imported pins from the original peers shortly after it starts.

To restore a running cluster, use "ipfs-cluster-ctl backup restore" instead.
To pin a list of CIDs, use "ipfs-cluster-ctl pin import".
`

  async run(): Promise<void> {
    const { args, flags } = this.input(StateImport)
    using prompt = new Prompt(this.context)
    await this.whileLocked(async () => {
      if (!(await this.isConfirmed(QUESTION, flags.force, prompt))) return
      const loaded = await this.load()
      const unsupported = findUnsupported(
        await during('reading the cluster facts', () => loadFacts(this.directory.facts))
      )
      if (unsupported !== undefined) throw ExitError.during('importing state', unsupported.reason)
      const text = await this.#open(args.file ?? '', prompt)
      const line = new LiveLine(this.context.stderr)
      const named = new Set<PeerId>()
      const options = {
        replicationFactorMin: flags.replication || flags['replication-min'],
        replicationFactorMax: flags.replication || flags['replication-max'],
        allocations: this.#parsePeers(flags.allocations),
        onProgress: (count: number) => line.show(() => `importing: ${count} pins`),
        onAllocations: (peers: readonly Uint8Array[]) => addAllocated(named, peers)
      }
      const work = async ({ consensus }: StoppedPeer): Promise<void> => {
        const nonce = randomBytes(NONCE_SIZE)
        const warn = (warning: string): void => {
          line.clear()
          this.context.stderr.write(`warning: ${warning}\n`)
        }
        const target: ImportTarget = {
          replaceAll: (pins, how) => {
            const checked = warnOfShortenedExpiries(pins, consensus.state, warn)
            return consensus.replaceAll(checked, { ...how, nonce })
          }
        }
        const count = await importState(text, target, options).finally(() => line.clear())
        const log = this.logger.forComponent('state')
        log.info(`imported ${count} pins`)
        const isOwn = await knowsAnyPeer(loaded, named)
        named.delete(loaded.identity.id)
        if (named.size === 0 || options.allocations.length > 0) return
        if (isOwn) {
          log.info(
            'peers that no longer exist keep their allocations until you run "ipfs-cluster-ctl peers drain PEER"'
          )
          return
        }
        await markLost(named, loaded.directory.facts)
        log.info(
          `the pins are allocated to ${named.size} unknown peers. Unless those peers come up, their pins will be ` +
            'reallocated after this peer starts'
        )
      }
      await this.withState('importing state', loaded, work, { ignoreMissingPinset: true, isBulkWrite: true })
      this.info('state successfully imported.  Make sure all peers have consistent states')
    })
  }

  /** Drops invalid peer IDs, as the Go release does, with a warning. */
  #parsePeers(list: string): PeerId[] {
    const peers: PeerId[] = []
    for (const item of list.split(',').map((each) => each.trim())) {
      try {
        if (item !== '') peers.push(parsePeerId(item))
      } catch {
        this.context.stderr.write(`warning: ignoring ${item} in --allocations, which is not a peer ID\n`)
      }
    }
    return peers
  }

  async #open(path: string, prompt: Prompt): Promise<AsyncIterable<string>> {
    if (path === '') {
      this.context.stdout.write('reading from stdin, Ctrl-D to finish\n')
      return streamUserText({ name: 'standard input', chunks: prompt.rest() })
    }
    try {
      const file = await open(path)
      return streamUserText({ name: path, chunks: file.createReadStream() })
    } catch (err) {
      return during('reading import file', () => {
        throw new Error(fileFailure('open', path, err), { cause: err })
      })
    }
  }
}

/**
 * True if the allocated peers include this peer, or a peer with a known address. The pinset then comes from this peer's
 * own cluster.
 */
async function knowsAnyPeer(loaded: PeerConfig, named: ReadonlySet<PeerId>): Promise<boolean> {
  const addresses = await knownAddresses(loaded)
  return named.has(loaded.identity.id) || [...named].some((peer) => addresses.includes(peer))
}
