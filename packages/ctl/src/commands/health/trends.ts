import { TREND_RANGES, TrendSample } from '@ipfs-cluster/api'
import { ExitError, string } from '@ipfs-cluster/cli-kit'
import { resolvePeer } from '../../arguments/peer-argument.ts'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import type { Columns, Printer } from '../../output/printer.ts'
import { humanSize, shortTime } from '../../output/text/humanize.ts'

const COLUMNS: Columns = {
  TIME: 'fixed',
  PINS: 'fixed',
  STORED: 'fixed',
  QUEUED: 'fixed',
  FAILED: 'fixed',
  DEGRADED: 'fixed'
}

const printer: Printer<readonly TrendSample[]> = {
  json: (samples) => samples.map((sample) => TrendSample.toJSON(sample)),
  view(samples) {
    const rows = samples.map(({ time, pins = '', bytes, queued, failed, omitted, degraded = '' }) => {
      const sums = [bytes === undefined ? undefined : humanSize(BigInt(bytes)), queued, failed]
      const mark = omitted === undefined ? '' : '+'
      return [shortTime(time), pins, ...sums.map((sum) => (sum === undefined ? '' : `${sum}${mark}`)), degraded]
    })
    return [rows.length === 0 ? 'No samples yet.' : { columns: COLUMNS, rows }]
  }
}

export class HealthTrendsCommand extends CtlCommand {
  static override summary = 'Show the pins, storage and failures of the last hour or day'
  static override description = `
Lists the samples that the contacted peer has recorded since its start, oldest
first. DEGRADED counts the pins that lack a replica or shard. A dash stands for
an unknown figure. Storage, queue and failures cover the trusted peers. A plus
sign means that some of them reported no figures: they are down, or run the Go
release.
`
  static override flags = {
    range: string({ default: 'hour', choices: TREND_RANGES, summary: 'period to show: hour or day' }),
    peer: string({ summary: 'show the figures of this peer instead of the cluster (name or ID)' })
  }

  async run(): Promise<number> {
    const { flags } = this.input(HealthTrendsCommand)
    const range = TREND_RANGES.find((each) => each === flags.range)
    if (range === undefined) throw new ExitError(`error : --range must be one of ${TREND_RANGES.join(', ')}`)
    return this.ask(async (client, output) => {
      await requireExtended(client, 'record trends')
      const peer = flags.peer === '' ? undefined : await resolvePeer(client, flags.peer)
      output.print(printer, await client.trends({ range, peer }))
    })
  }
}
