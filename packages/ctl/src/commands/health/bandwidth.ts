import { CtlCommand } from '../../command.ts'
import { bandwidthPrinter } from '../../output/health/peer-reports.ts'

export class HealthBandwidthCommand extends CtlCommand {
  static override summary = 'Show the network traffic of a peer by protocol'
  static override description = 'Shows the total traffic and the rate of each libp2p protocol.'

  async run(): Promise<number> {
    return this.ask(async (client, output) => output.print(bandwidthPrinter, await client.bandwidth()))
  }
}
