import { ExitError, int } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { measure, measureStream } from '../bench/measure.ts'
import { benchCids } from '../bench/pins.ts'
import { measurementPrinter } from '../bench/printer.ts'
import { CtlCommand } from '../command.ts'
import type { Output } from '../output/output.ts'

const MAX_PINS = 100_000

const flags = {
  requests: int({ default: 200, summary: 'number of small requests of each kind' }),
  clients: int({ default: 8, summary: 'number of parallel requests' }),
  pins: int({ summary: 'number of temporary pins to add and remove' })
}

export class BenchCommand extends CtlCommand {
  static override summary = 'Measure the response times of a peer'
  static override description = `
Measures the latency of small API requests, each on a new connection. The
command also requests the entire pinset and measures the time to receive the
first pin and the last pin.

By default, the benchmark is read-only. With --pins, it also adds tiny pins
named "ipfs-cluster-ctl bench" and then removes them.
`
  static override flags = flags

  async run(): Promise<number> {
    const { flags } = this.input(BenchCommand)
    const { requests, clients, pins } = flags
    if (requests < 1 || clients < 1) throw new ExitError('error : --requests and --clients must be at least 1')
    if (pins < 0 || pins > MAX_PINS) throw new ExitError(`error : --pins must be from 0 to ${MAX_PINS}`)
    return this.ask(async (client, output) => {
      output.print(measurementPrinter, await measure('version', requests, clients, () => client.version()))
      output.print(measurementPrinter, await measure('id', requests, clients, () => client.id()))
      output.print(measurementPrinter, await measureStream('pin ls', client.allocations()))
      output.print(measurementPrinter, await measureStream('status', client.statusAll(0, { local: true })))
      if (pins > 0) await measurePins(client, output, pins, clients)
    })
  }
}

/** Removes the pins even after an error. */
async function measurePins(client: ClusterClient, output: Output, count: number, clients: number): Promise<void> {
  const cids = benchCids(count)
  const pinned: typeof cids = []
  try {
    const pinOne = async (index: number): Promise<void> => {
      const cid = cids[index]
      if (cid === undefined) return
      pinned.push(cid)
      await client.pin(cid, { name: 'ipfs-cluster-ctl bench' })
    }
    output.print(measurementPrinter, await measure('pin add', count, clients, pinOne))
  } finally {
    const unpinOne = async (index: number): Promise<unknown> => pinned[index] && client.unpin(pinned[index])
    output.print(measurementPrinter, await measure('pin rm', pinned.length, clients, unpinOne))
  }
}
