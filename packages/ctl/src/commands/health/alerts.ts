import { CtlCommand } from '../../command.ts'
import { alertPrinter } from '../../output/health/peer-reports.ts'
import { namesFor } from '../../peer-names.ts'

export class HealthAlertsCommand extends CtlCommand {
  static override summary = 'List alerts about expired peer metrics'
  static override description = `
Peers periodically send metrics to each other. An alert is raised when a
metric expires before the next value arrives. An alert for the "ping" metric
means that the peer is down. If repinning is enabled, the cluster then
reallocates that peer's pins.
`

  async run(): Promise<number> {
    return this.ask(async (client, output) => {
      const nameOf = await namesFor(client, output)
      output.printAll(alertPrinter(undefined, nameOf), await client.alerts())
    })
  }
}
