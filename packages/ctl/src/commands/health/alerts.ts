import { CtlCommand } from '../../command.ts'
import { alertPrinter } from '../../output/health.ts'
import { byId, peerNames } from '../../peer-names.ts'

export class HealthAlertsCommand extends CtlCommand {
  static override summary = 'List the alerts of the peer'
  static override description = `
Lists metrics of peers that expired without a new value. An alert about "ping" means that a
peer is down. If the cluster is configured to do so, its pins are then allocated to others.
`

  async run(): Promise<number> {
    return this.ask(async (client, output) => {
      const nameOf = output.isNarrow ? await peerNames(client) : byId
      output.printAll(alertPrinter(undefined, nameOf), await client.alerts())
    })
  }
}
