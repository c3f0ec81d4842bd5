import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { Follower } from '../../e2e/harness/follower.ts'
import { startKubo } from '../../e2e/harness/ipfs.ts'
import { OUR_BINS } from '../../e2e/harness/peer.ts'
import { ipfsPins } from '../../e2e/harness/pins.ts'
import { Publisher, templateOf } from '../../e2e/harness/publisher.ts'
import { sendAll } from '../lib/load.ts'
import { memory } from '../lib/process-cost.ts'
import type { Scenario } from '../lib/scenario.ts'
import { ipfs, Stack } from '../lib/stack.ts'

const SIZES = { small: { pins: 100, idle: 3000 }, full: { pins: 4000, idle: 60_000 } }
const CLIENTS = 16

/** With the default, a follower of the Go release gets no pin for a minute. */
const TUNING = { CLUSTER_CRDT_REBROADCASTINTERVAL: '2s' }

/** A new follower of an archive of small files: ours with the embedded node, and that of the Go release with Kubo. */
export const follower: Scenario = {
  name: 'follower',
  async run(context) {
    if (!Stack.supports(context)) return []
    const { bins, scale, env } = context
    const { pins, idle } = SIZES[scale === 'small' ? 'small' : 'full']
    await using parts = new AsyncDisposableStack()
    const { path } = parts.use(temporaryDirectory())
    const stack = parts.use(new Stack({ ...context, env: { ...TUNING, ...env } }))
    const organizer = await stack.add()
    const form = new FormData()
    for (let i = 0; i < pins; i++) form.append('file', new Blob([String(i).padEnd(1000)]), String(i))
    const added = (await ipfs(organizer, 'add?pin=false', form)).trim().split('\n')
    const paths = added.map((line) => `/pins/${(JSON.parse(line) as { Hash: string }).Hash}`)
    await sendAll(organizer.restPort, 'POST', paths, CLIENTS)
    while ((await ipfsPins(organizer.ipfsRpc)).length < pins) await sleep(500)
    const url = parts.use(await Publisher.start(join(path, 'published'))).publish('service.json', templateOf(organizer))

    mkdirSync(join(path, 'kubo'))
    const kubo =
      bins === OUR_BINS
        ? undefined
        : await startKubo(process.env.IPFS_KUBO_BIN ?? 'ipfs', join(path, 'kubo'), undefined, {
            'Routing.Type': 'none'
          })
    parts.defer(async () => kubo?.kill())
    const volunteer = new Follower({ directory: join(path, 'home'), bins, ...(kubo && { ipfsPort: kubo.port }) })
    parts.defer(() => volunteer.dispose())
    const count = async (): Promise<number> => {
      const command = 'pin/ls?type=recursive&stream=true'
      const response = await (kubo ? fetch(`${kubo.rpc}/${command}`, { method: 'POST' }) : volunteer.callNode(command))
      return (await response.text()).split('\n').length - 1
    }
    const start = performance.now()
    await volunteer.run('--init', url, ...(kubo ? [] : ['--embedded-ipfs']))
    while ((await count()) < pins) await sleep(500)
    const seconds = (performance.now() - start) / 1000

    // Alone on its host, the follower shares no pages with the programs of the organizer.
    await stack[Symbol.asyncDispose]()
    await sleep(idle)
    const total = (field: 'Pss' | 'RssAnon'): number => memory(volunteer.program.pid, field) + memory(kubo?.pid, field)
    return [
      { name: `first sync of ${pins} pins`, value: seconds, unit: 's' },
      { name: 'memory when idle', value: total('Pss'), unit: 'MiB' },
      { name: 'private memory when idle', value: total('RssAnon'), unit: 'MiB' }
    ]
  }
}
