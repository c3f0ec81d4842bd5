import { CtlCommand } from '../command.ts'
import { idPrinter } from '../output/id.ts'

export class IdCommand extends CtlCommand {
  static override summary = 'Show the identity of a peer and its IPFS node'
  static override description = 'Shows the ID, the addresses and the IPFS node of the contacted peer.'

  async run(): Promise<number> {
    return this.ask(async (client, output) => output.print(idPrinter, await client.id()))
  }
}
