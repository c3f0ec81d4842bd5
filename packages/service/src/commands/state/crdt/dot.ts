import { string } from '@ipfs-cluster/cli-kit'
import { during } from '@ipfs-cluster/daemon'
import { openOutput } from '../../../output.ts'
import { dotGraph } from '../../../state/dot.ts'
import { StateCommand } from '../../../state/state-command.ts'

export class CrdtDot extends StateCommand {
  static override summary = 'Write the CRDT-DAG as DOT file'
  static override flags = { file: string({ char: 'f', summary: 'writes to file instead of stdout' }) }
  static override description = `
Writes the change history of the pinset (the CRDT DAG) as a graph in Graphviz
DOT format. Use the graph to see where the history branches.

Each node in the graph is one change. Its label shows its position in the
history (height) and how many pins it added and removed. A long history
produces a large file.
`

  async run(): Promise<void> {
    const { flags } = this.input(CrdtDot)
    await this.whileLocked(async () => {
      const loaded = await this.load()
      await using output = await during('creating output file', () => openOutput(flags.file, this.context.stdout))
      await this.withCrdt('generating graph', loaded, async (consensus) => {
        await output.write(dotGraph(consensus.heads, consensus.changes()))
        if ((await consensus.historyStatus()).isPruned) this.info('the graph omits the changes that compaction deleted')
      })
    })
  }
}
