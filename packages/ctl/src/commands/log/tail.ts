import { bool } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { logLinePrinter } from '../../output/log.ts'

export class LogTailCommand extends CtlCommand {
  static override summary = 'Show the most recent log lines of a peer'
  static override flags = { follow: bool({ char: 'f', summary: 'keep printing new log lines' }) }

  async run(): Promise<number> {
    const { flags } = this.input(LogTailCommand)
    return this.ask(async (client, output) => {
      await requireExtended(client, 'show its log')
      await output.printLive(logLinePrinter, client.logs(flags))
    })
  }
}
