import { Time, WorkerStatus } from '@ipfs-cluster/api'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import type { Cell, Columns, Printer } from '../../output/printer.ts'
import { humanTime } from '../../output/text/humanize.ts'

const COLUMNS: Columns = {
  WORKER: 'text',
  STATE: 'fixed',
  QUEUED: 'fixed',
  FAILING: 'fixed',
  RUNS: 'optional',
  ERRORS: 'optional',
  'LAST RUN': 'fixed',
  DETAILS: 'note'
}

const printer: Printer<readonly WorkerStatus[]> = {
  json: (workers) => workers.map((worker) => WorkerStatus.toJSON(worker)),
  view: (workers) => [{ columns: COLUMNS, rows: workers.toSorted((a, b) => b.failing - a.failing).map(rowOf) }]
}

function rowOf(worker: WorkerStatus): Cell[] {
  const { name, state, reason, queued, failing, runs, errors, lastRun, lastError, lastErrorAt } = worker
  const details = [reason && `paused: ${reason}`, lastError && `last error (${ago(lastErrorAt)}): ${lastError}`]
  const failures: Cell = { text: String(failing), tone: failing > 0 ? 'bad' : undefined }
  return [name, state, queued, failures, runs, errors, ago(lastRun), details.filter(Boolean).join('; ')]
}

function ago(time: Time): string {
  return time.isZero ? 'never' : humanTime(time.toUnixNanoseconds(), Time.now().toUnixNanoseconds())
}

export class HealthWorkersCommand extends CtlCommand {
  static override summary = 'List the background workers of a peer'
  static override description = `
Shows the queue, last run and last error of each background worker of the
contacted peer. Workers of the embedded IPFS node start with "node-".

QUEUED counts the keys, such as CIDs, that are running, waiting or scheduled
for later. "resync" always has one for each controller. FAILING counts the keys
or periodic tasks whose last attempt failed, and those workers come first. The
last error remains after a worker has recovered.
`

  async run(): Promise<number> {
    this.input(HealthWorkersCommand)
    return this.ask(async (client, output) => {
      await requireExtended(client, 'list its workers')
      output.print(printer, await client.workers())
    })
  }
}
