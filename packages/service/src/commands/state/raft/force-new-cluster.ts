import { bool } from '@ipfs-cluster/cli-kit'
import { during } from '@ipfs-cluster/daemon'
import { Prompt } from '../../../prompt.ts'
import { StateCommand } from '../../../state/state-command.ts'
import { openStoppedRaft } from '../../../state/stopped-peer.ts'

const QUESTION = 'This peer will be the only member of its cluster. Are the others lost for good? [y/n]:'

export class RaftForceNewCluster extends StateCommand {
  static override summary = 'Recovers a cluster that has lost most of its peers for good'
  static override flags = { force: bool({ char: 'f', summary: 'skip confirmation prompt' }) }
  static override description = `
Makes this peer the only member of its cluster, with all its pins. Run it on a
single peer, the one with the newest pinset, and only if more than half of the
peers are lost for good: without a majority the pinset cannot be changed.

Then start this peer. Other peers join it with

  ipfs-cluster-service daemon --bootstrap ADDRESS_OF_THIS_PEER

which moves their old state aside. Do the same with a lost peer that comes back.
`

  async run(): Promise<void> {
    const { flags } = this.input(RaftForceNewCluster)
    using prompt = new Prompt(this.context)
    await this.whileLocked(async () => {
      if (!(await this.isConfirmed(QUESTION, flags.force, prompt))) return
      const loaded = await this.load()
      await during('making a new cluster', async () => {
        await using peer = await openStoppedRaft(loaded, this.logger)
        const others = await peer.consensus.forceNewCluster()
        const count = await peer.consensus.state.count()
        this.info(`this peer is the only member now, with ${count} pins`)
        for (const other of others) this.info(`no member any more: ${other}`)
      })
    })
  }
}
