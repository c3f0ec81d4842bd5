import { ExitError, string } from '@ipfs-cluster/cli-kit'
import { applyEnvironment, consensusOf, defaultServiceConfig } from '@ipfs-cluster/config'
import type { DirectoryLock, PeerConfig } from '@ipfs-cluster/config'
import { keyToText } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { exportState } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { PinState } from '@ipfs-cluster/core/internal-do-not-import/state'
import { during } from '@ipfs-cluster/daemon'
import { messageOf } from '@ipfs-cluster/runtime'
import { readConsensus } from '../../consensus-flag.ts'
import { openOutput } from '../../output.ts'
import { StateCommand } from '../../state/state-command.ts'

/** Exit status if some pins are missing from an otherwise valid file. */
const INCOMPLETE = 2

const WHILE_RUNNING = 'To back up a running peer, run "ipfs-cluster-ctl backup export FILE".'

export class StateExport extends StateCommand {
  static override summary = 'save the state to a JSON file'
  static override flags = {
    file: string({ char: 'f', summary: 'writes to an output file' }),
    consensus: string({ summary: "export the pinset from before a switch of consensus: 'crdt' or 'raft'" })
  }
  static override description = `
Writes this peer's pinset to standard output or to a file, with one JSON
object per line. Use the file as a backup or to migrate a peer. Any peer can
import the file, including a peer that runs the Go release.

If a pin is corrupt, the command skips the pin, logs its CID to standard
error, and exits with status 2. You can still import the resulting file.

Stop the peer before you run this command. To back up a running peer, with its
users and aliases, use "ipfs-cluster-ctl backup export FILE" instead.
`

  /** Like the inherited method, but adds a hint on how to export the state of a running peer. */
  protected override async lock(): Promise<DirectoryLock> {
    try {
      return await super.lock()
    } catch (err) {
      if (!(err instanceof ExitError) || !err.message.includes('someone else has the lock')) throw err
      throw new ExitError(err.message, err.exitCode, { cause: err, hints: [WHILE_RUNNING] })
    }
  }

  async run(): Promise<void> {
    const { flags } = this.input(StateExport)
    let leftOut = 0
    await this.whileLocked(async () => {
      const loaded = await this.#loadFor(flags.consensus)
      await using output = await during('creating output file', () => openOutput(flags.file, this.context.stdout))
      const log = this.logger.forComponent('state')
      const write = async (state: PinState): Promise<void> => {
        const onUnreadable = (key: string, cause: unknown): void => {
          leftOut++
          log.error(`skipped the unreadable pin ${keyToText(key)}: ${messageOf(cause)}`)
        }
        await output.write(exportState(state, { onUnreadable }))
      }
      await this.withPinset('exporting state', loaded, write, { isConsensusChosen: flags.consensus !== '' })
    })
    if (leftOut > 0) {
      throw new ExitError(
        `error : the export is incomplete. Unreadable pins: ${leftOut}. Pin their CIDs again, or unpin them`,
        INCOMPLETE
      )
    }
    this.info('state successfully exported')
  }

  /**
   * Loads the configuration for a consensus. service.json contains no settings for the other consensus, so those come
   * from the defaults and the environment.
   */
  async #loadFor(flag: string): Promise<PeerConfig> {
    const loaded = await this.load()
    if (flag === '' || flag === consensusOf(loaded.config)) return loaded
    const { consensus, datastore } = defaultServiceConfig({ consensus: readConsensus(flag), datastore: 'leveldb' })
    const config = await during('loading configurations', () =>
      applyEnvironment({ ...loaded.config, consensus, datastore }, this.context.env)
    )
    return { ...loaded, config }
  }
}
