import { writeFile } from 'node:fs/promises'
import { bool, ExitError, string } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { explainSystemError } from '@ipfs-cluster/api'
import { graphText } from '../../output/health/graph.ts'

export class HealthGraphCommand extends CtlCommand {
  static override summary = 'Print a graph of the connections between peers'
  static override description = `
Prints the connections between the peers and their IPFS nodes as a Graphviz (dot) graph.
`
  static override flags = {
    file: string({ char: 'f', summary: 'write to this file' }),
    'all-ipfs-peers': bool({ summary: 'include IPFS nodes outside the cluster' })
  }

  async run(): Promise<number> {
    const { flags } = this.input(HealthGraphCommand)
    return this.ask(async (client, output) => {
      const text = graphText(await client.connectGraph(), { allIpfsPeers: flags['all-ipfs-peers'] })
      if (flags.file === '') output.raw(text)
      else await writeGraph(flags.file, text)
    })
  }
}

async function writeGraph(path: string, text: string): Promise<void> {
  try {
    await writeFile(path, text)
  } catch (error) {
    throw ExitError.during('creating output file', explainSystemError(error, 'open', path))
  }
}
