import { CtlCommand } from '../../command.ts'
import { denialPrinter } from '../../output/denylist.ts'

export class DenylistLsCommand extends CtlCommand {
  static override summary = 'List the denied CIDs'
  static override description = `
Lists the entries of "denylist add". The rules in the .deny files of the peers
are not included.
`

  async run(): Promise<number> {
    this.input(DenylistLsCommand)
    return this.ask((client, output) => output.printEach(denialPrinter, client.denylist.list()))
  }
}
