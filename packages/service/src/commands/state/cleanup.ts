import { bool, Prompt } from '@ipfs-cluster/cli-kit'
import { StateCommand } from '../../state/state-command.ts'

const QUESTION = 'The peer state will be removed.  Existing pins may be lost. Continue? [y/n]:'

export class StateCleanup extends StateCommand {
  static override summary = 'remove persistent data'
  static override flags = { force: bool({ char: 'f', summary: 'skip confirmation prompt' }) }
  static override description = `
Deletes this peer's copy of the pinset and its other cluster state. When the
peer starts again, it downloads the pinset from the other peers. Run the
command also to accept the loss of a pinset that no other peer has.

The command keeps the configuration, the identity and the addresses of other
peers. It also keeps pending unpin operations, which the peer completes after
it starts. Users, tokens and pin requests stay in the "records" directory.
`

  async run(): Promise<void> {
    const { flags } = this.input(StateCleanup)
    using prompt = new Prompt(this.context)
    await this.whileLocked(async () => {
      if (!(await this.isConfirmed(QUESTION, flags.force, prompt))) return
      const loaded = await this.load()
      await this.cleanState(loaded)
      this.info('data correctly cleaned up')
    })
  }
}
