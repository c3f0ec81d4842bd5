import { bool, Prompt } from '@ipfs-cluster/cli-kit'
import { during } from '@ipfs-cluster/daemon'
import { StateCommand } from '../../../state/state-command.ts'
import { openStoppedRaft } from '../../../state/stopped-peer.ts'

const QUESTION = 'This peer will become the only member of its cluster. Are the other members permanently lost? [y/n]:'

export class RaftForceNewCluster extends StateCommand {
  static override summary = 'Recovers a Raft cluster from permanent quorum loss'
  static override flags = { force: bool({ char: 'f', summary: 'skip confirmation prompt' }) }
  static override description = `
Makes this peer the only member of its Raft cluster, and keeps its pinset.
Use this command only if so many members are permanently lost that the
cluster cannot regain quorum. Run it on exactly one peer, and choose the peer
with the most recent pinset.

Afterward, start this peer. Then start each of the other peers with:

  ipfs-cluster-service daemon --bootstrap ADDRESS_OF_THIS_PEER

Each joining peer moves its old Raft state to a backup directory. If you
recover a lost peer later, add it to the cluster in the same way.
`

  async run(): Promise<void> {
    const { flags } = this.input(RaftForceNewCluster)
    using prompt = new Prompt(this.context)
    await this.whileLocked(async () => {
      if (!(await this.isConfirmed(QUESTION, flags.force, prompt))) return
      const loaded = await this.load()
      await during('creating a new cluster', async () => {
        await using peer = await openStoppedRaft(loaded, this.logger)
        const others = await peer.consensus.forceNewCluster()
        const count = await peer.consensus.state.count()
        this.info(`this peer is now the only member, with ${count} pins`)
        for (const other of others) this.info(`removed member: ${other}`)
      })
    })
  }
}
