import { ERRORS } from '@ipfs-cluster/api'
import { ExitError, string } from '@ipfs-cluster/cli-kit'
import type { DirectoryLock } from '@ipfs-cluster/config'
import { keyToText } from '@ipfs-cluster/core/codec'
import { exportState } from '@ipfs-cluster/core/state'
import { during } from '@ipfs-cluster/daemon'
import { messageOf } from '@ipfs-cluster/runtime'
import { openOutput } from '../../output.ts'
import { StateCommand } from '../../state/state-command.ts'

/** Exit status if some pins are missing from an otherwise valid file. */
const INCOMPLETE = 2

const WHILE_RUNNING = 'While the peer runs, "ipfs-cluster-ctl state export" writes the same file: use that.'

export class StateExport extends StateCommand {
  static override summary = 'save the state to a JSON file'
  static override flags = {
    file: string({ char: 'f', summary: 'writes to an output file' })
  }
  static override description = `
Writes the pinset of this peer to standard output or to a file, as one JSON
object per line. This and other peers can import the file, also those of the Go
release: use it as a backup, or to move a peer.

Pins that cannot be decoded are skipped and named on standard error, and the exit
status is 2. The file can still be imported.

The peer must not be running. For a running peer, "ipfs-cluster-ctl state export"
writes the same file.
`

  /** Adds to the error of a running peer how to export its state without stopping it. */
  protected override async lock(): Promise<DirectoryLock> {
    try {
      return await super.lock()
    } catch (err) {
      if (!(err instanceof ExitError) || !err.message.includes('someone else has the lock')) throw err
      const message = err.message.replace(ERRORS.ERR_DIRECTORY_LOCKED.next, WHILE_RUNNING)
      throw new ExitError(message, err.exitCode, { cause: err })
    }
  }

  async run(): Promise<void> {
    const { flags } = this.input(StateExport)
    let leftOut = 0
    await this.whileLocked(async () => {
      const loaded = await this.load()
      await using output = await during('creating output file', () => openOutput(flags.file, this.context.stdout))
      const log = this.logger.forComponent('state')
      await this.withPinset('exporting state', loaded, async (state) => {
        const onUnreadable = (key: string, cause: unknown): void => {
          leftOut++
          log.error(`left out the pin of ${keyToText(key)}, which cannot be read: ${messageOf(cause)}`)
        }
        await output.write(exportState(state, { onUnreadable }))
      })
    })
    if (leftOut > 0) {
      throw new ExitError(
        `state exported, but not all of it. Pins that cannot be read: ${leftOut}. Pin them anew, or unpin them`,
        INCOMPLETE
      )
    }
    this.info('state successfully exported')
  }
}
