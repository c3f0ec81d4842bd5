import { bool, string } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { logLinePrinter } from '../../output/log.ts'
import { resolvePeer } from '../../arguments/peer-argument.ts'

export class LogTailCommand extends CtlCommand {
  static override summary = 'Show the most recent log lines of a peer'
  static override flags = {
    follow: bool({ summary: 'keep printing new log lines' }),
    peer: string({ summary: 'show the log of this trusted peer instead of the contacted one (name or ID)' })
  }

  async run(): Promise<number> {
    const { flags } = this.input(LogTailCommand)
    return this.ask(async (client, output) => {
      await requireExtended(client, 'show its log')
      const peer = flags.peer === '' ? undefined : await resolvePeer(client, flags.peer)
      await output.printLive(logLinePrinter, client.logs({ follow: flags.follow, peer }))
    })
  }
}
