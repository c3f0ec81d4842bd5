import { join } from 'node:path'
import { temporaryFolder } from '../../e2e/harness/folder.ts'
import { startMockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import { cidTexts } from '../lib/cids.ts'
import { startFloor } from '../lib/floor.ts'
import { readLines, sendAll } from '../lib/load.ts'
import { cpuOf } from '../lib/process-cost.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { withPeers } from '../lib/several-peers.ts'
import type { MeasuredPeers } from '../lib/several-peers.ts'
import { spreadPins } from '../lib/spread.ts'
import { median } from '../lib/statistics.ts'

/** Pins that go to every peer, and the status of all of them. */
export const cluster: Scenario = {
  name: 'cluster',
  async run(context) {
    const figures: Figure[] = []
    for (const size of context.scale === 'large' ? [1, 3, 9] : [3])
      figures.push(...(await withPeers(size, context, measure)))
    return context.hasBatches ? [...figures, await listFloor(countOf(context))] : figures
  }
}

async function measure({ first, peers, nodes }: MeasuredPeers, context: ScenarioContext): Promise<Figure[]> {
  const count = countOf(context)
  const lone = context.scale === 'small' ? 5 : 25
  await spreadPins(first, nodes, { label: 'warm-up', count: 50, clients: 4 })
  const before = cpuOf(peers)
  const { perSecond, all, after } = await spreadPins(first, nodes, { label: 'all', count, clients: 32 })
  const cpu = cpuOf(peers) - before
  const waits: number[] = []
  for (let i = 0; i < lone; i++) {
    waits.push((await spreadPins(first, nodes, { label: `lone-${i}`, count: 1, clients: 1 })).all)
  }
  const status = await readLines(first.restPort, '/pins')
  const of = `${peers.length} peers`
  return [
    { name: `pins/s into one of ${of}, 32 clients`, value: perSecond, unit: '1/s' },
    { name: `${count} pins on all of ${of}`, value: all / 1000, unit: 's' },
    { name: `${count} pins on all of ${of}, after the last answer`, value: after / 1000, unit: 's' },
    { name: `CPU of ${of} for a pin`, value: (cpu * 1000) / count, unit: 'ms' },
    { name: `a lone pin on all of ${of}`, value: median(waits), unit: 'ms' },
    { name: `GET /pins of ${of}`, value: status.lines / (status.last / 1000), unit: 'lines/s' }
  ]
}

function countOf({ scale }: ScenarioContext): number {
  return scale === 'small' ? 200 : 1000
}

/** The first list of three processes that do nothing else. */
async function listFloor(count: number): Promise<Figure> {
  using folder = temporaryFolder()
  await using stack = new AsyncDisposableStack()
  const paths = Array.from(cidTexts('floor', count), (cid) => `/pins/${cid}`)
  const start = async (name: string, others: readonly number[]): Promise<number> => {
    const ipfs = stack.adopt(await startMockIpfs(), (node) => node.stop())
    const { program, port } = await startFloor(
      'list-floor',
      [ipfs.port, join(folder.path, name), ...others].map(String)
    )
    stack.defer(async () => void (await program.stop('SIGKILL')))
    await sendAll(port, 'POST', paths, 32)
    return port
  }
  const { lines, last } = await readLines(
    await start('first', [await start('second', []), await start('third', [])]),
    '/pins'
  )
  const name = 'GET /pins of 3 peers'
  return { name: `${name}, floor`, value: lines / (last / 1000), unit: 'lines/s', floorOf: name }
}
