import { arg } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { metricNamePrinter, metricPrinter } from '../../output/health/peer-reports.ts'
import { compareNames } from '../../output/peer-list.ts'
import { namesFor } from '../../peer-names.ts'

export class HealthMetricsCommand extends CtlCommand {
  static override summary = 'Show the metrics that peers exchange'
  static override description = `
Shows the latest value of a metric for each peer. Without an argument, the
command lists the available metrics. Common metrics are ping, freespace,
pinqueue and tag:group.
`
  static override usage = '<metric name>'
  static override args = { name: arg({ description: 'name of a metric' }) }

  async run(): Promise<number> {
    const { args } = this.input(HealthMetricsCommand)
    const { name } = args
    return this.ask(async (client, output) => {
      if (name === undefined || name === '') return output.printAll(metricNamePrinter, await client.metricNames())
      const nameOf = await namesFor(client, output)
      const metrics = await client.metrics(name)
      if (output.isTable) metrics.sort((a, b) => compareNames(nameOf(a.peer), nameOf(b.peer)))
      output.printAll(metricPrinter(undefined, nameOf), metrics)
    })
  }
}
