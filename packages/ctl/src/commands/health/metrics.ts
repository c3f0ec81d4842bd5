import { arg } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { metricNamePrinter, metricPrinter } from '../../output/health.ts'
import { byId, peerNames } from '../../peer-names.ts'

export class HealthMetricsCommand extends CtlCommand {
  static override summary = 'Show the metrics of the cluster'
  static override description = `
Shows the latest value of a metric for each peer, or the names of all metrics. They depend on
the configured informers; ping, freespace, pinqueue and tag:<name> are common.
`
  static override usage = '<metric name>'
  static override args = { name: arg({ description: 'name of a metric' }) }

  async run(): Promise<number> {
    const { args } = this.input(HealthMetricsCommand)
    const { name } = args
    return this.ask(async (client, output) => {
      if (name === undefined || name === '') return output.printAll(metricNamePrinter, await client.metricNames())
      const nameOf = output.isNarrow ? await peerNames(client) : byId
      output.printAll(metricPrinter(undefined, nameOf), await client.metrics(name))
    })
  }
}
