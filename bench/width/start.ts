import { join } from 'node:path'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { startKubo } from '../../e2e/harness/ipfs.ts'
import { ctl, Peer } from '../../e2e/harness/peer.ts'
import { runProgram } from '../../e2e/harness/process.ts'
import type { Scenario } from '../lib/scenario.ts'
import { KUBO_BIN, Stack } from '../lib/stack.ts'
import { AS_SHIPPED, call, poll, succeed, upload } from './calls.ts'
import { Stopwatch } from './stopwatch.ts'

/** The start and the stop of a lone peer with its IPFS node, and the short commands. They have only one size. */
export const widthStart: Scenario = {
  name: 'width-start',
  hasDefaultSafeguards: true,
  async run(context) {
    if (!Stack.supports(context)) return []
    const { bins, env } = context
    const watch = new Stopwatch(context)
    await using parts = new AsyncDisposableStack()
    const { path } = parts.use(temporaryDirectory())
    const kubo = watch.isOurs ? undefined : await startKubo(KUBO_BIN ?? 'ipfs', path)
    parts.defer(async () => kubo?.kill())
    await kubo?.stop()
    const peer = await Peer.init({ ...AS_SHIPPED, directory: path, bins, ipfsPort: kubo?.port, ...(env && { env }) })
    parts.defer(() => peer.dispose())

    // The Go release has no readiness probe, and accepts uploads when its log says so.
    const start = async (): Promise<void> => {
      await kubo?.start()
      await peer.start()
      if (watch.isOurs) await poll(() => call(`GET ${peer.rest}/health/ready`))
    }
    const stop = async (): Promise<void> => {
      await peer.stop()
      await kubo?.stop()
    }
    await watch.step('service daemon: first start, until ready', start)
    await watch.step('REST first add', () => poll(() => call(`POST ${peer.rest}/add`, upload(Buffer.from('first')))))
    await watch.step('service daemon: stop', stop)
    await watch.step('service daemon: second start, until ready', start)
    for (const command of ['--version', '--help', 'id', 'version'])
      await watch.row(`ctl ${command}`, () => ctl(peer, command))
    await watch.row('service doctor', () => succeed(peer.service(['doctor']), [0, 1]), { isOursOnly: true })
    for (const program of ['service', 'follow'])
      await watch.row(`${program} --version`, () =>
        succeed(runProgram(join(bins, `ipfs-cluster-${program}`), ['--version']))
      )
    await stop()
    return watch.figures
  }
}
