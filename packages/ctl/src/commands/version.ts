import { CtlCommand } from '../command.ts'
import { versionPrinter } from '../output/id.ts'

export class VersionCommand extends CtlCommand {
  static override summary = 'Show the version of the peer'
  static override description =
    'Shows the version of the contacted peer. To show the version of ipfs-cluster-ctl itself, use --version.'

  async run(): Promise<number> {
    return this.ask(async (client, output) => output.print(versionPrinter, await client.version()))
  }
}
