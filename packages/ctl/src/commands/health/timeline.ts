import { TimelineEntry } from '@ipfs-cluster/api'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { SEVERITY_TONES } from '../../output/checks.ts'
import type { Printer } from '../../output/printer.ts'
import { shortTime } from '../../output/text/humanize.ts'

const printer: Printer<readonly TimelineEntry[]> = {
  json: (entries) => entries.map((entry) => TimelineEntry.toJSON(entry)),
  view: (entries) => [
    entries.length === 0
      ? 'No events since the start of the peer.'
      : {
          head: ['TIME', 'SEVERITY', 'EVENT'],
          details: entries.map(({ time, severity, text }) => [
            [shortTime(time), { text: severity, tone: SEVERITY_TONES[severity] }],
            text
          ])
        }
  ]
}

export class HealthTimelineCommand extends CtlCommand {
  static override summary = 'List recent events of the cluster'
  static override description = `
Lists the last 200 changes of peers, health checks, aliases and erasure-coded
pins that the contacted peer has observed since its start, newest first.
`

  async run(): Promise<number> {
    this.input(HealthTimelineCommand)
    return this.ask(async (client, output) => {
      await requireExtended(client, 'record events')
      output.print(printer, await client.timeline())
    })
  }
}
