import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { OUR_BINS } from '../../e2e/harness/peer.ts'
import { freePorts } from '../../e2e/harness/ports.ts'
import { Program, runProgram } from '../../e2e/harness/process.ts'
import { hasRestic, runClient } from '../lib/client-run.ts'
import type { ClientRun } from '../lib/client-run.ts'
import { CERTIFICATE, HomeLine } from '../lib/home-line.ts'
import { copyRealTree } from '../lib/real-content.ts'
import type { Figure, Scenario } from '../lib/scenario.ts'
import { Stack } from '../lib/stack.ts'

const CTL = join(OUR_BINS, 'ipfs-cluster-ctl')
const FILES = { small: 300, full: 20_000, large: 20_000 }

/** The commands of a backup program. Each takes the URL of its server. */
interface Tool {
  readonly name: string
  /** The port of its server on loopback. */
  readonly port: number
  save(url: string): Promise<ClientRun>
  /** @returns the run, and the path of the restored tree */
  restore(url: string, target: string): Promise<[ClientRun, string]>
}

/**
 * The nightly job and the restore of an encrypted snapshot over a home line. If restic is installed, it does the same
 * with the REST server of rclone.
 */
export const distance: Scenario = {
  name: 'distance',
  async run(context) {
    if (context.bins !== OUR_BINS) return []
    await using parts = new AsyncDisposableStack()
    const home = parts.use(temporaryDirectory()).path
    const line = parts.use(new HomeLine())
    const tree = join(home, 'tree')
    const target = join(home, 'restored')
    copyRealTree(tree, FILES[context.scale])
    const tools = [await ours(parts.use(new Stack(context)), home, tree)]
    if (context.usesRestic && (await hasRestic())) tools.push(await restic(parts, home, tree))
    const removeCache = (): void => rmSync(join(home, '.cache'), { recursive: true, force: true })

    const figures: Figure[] = []
    for (const tool of tools) {
      const report = (step: string, { seconds }: ClientRun): void =>
        void figures.push({ name: `home line, ${step}, ${tool.name}`, value: seconds, unit: 's' })
      const url = await line.reach(tool.port)
      await tool.save(url)
      report('unchanged job', await tool.save(url))
      removeCache()
      report('job without its cache', await tool.save(url))
      removeCache()
      const [run, restored] = await tool.restore(url, target)
      const { code, stdout } = await runProgram('diff', ['-rq', tree, restored])
      if (code !== 0) throw new Error(`${tool.name} has restored other content: ${stdout}`)
      rmSync(target, { recursive: true })
      report('restore', run)
    }
    return figures
  }
}

async function ours(stack: Stack, home: string, tree: string): Promise<Tool> {
  const { restPort } = await stack.add()
  await stack.cluster.settled()
  await runClient(home, CTL, ['key', 'add'])
  const run = (url: string, ...words: string[]): Promise<ClientRun> =>
    runClient(home, CTL, ['--host', url, ...words], { SSL_CERT_FILE: CERTIFICATE })
  return {
    name: 'encrypted',
    port: restPort,
    save: (url) => run(url, 'add', '--archive', '--encrypt', '--wait', '-Q', '--alias', 'tree', tree),
    restore: async (url, target) => [await run(url, 'get', '--archive', '-o', target, '@tree'), target]
  }
}

async function restic(parts: AsyncDisposableStack, home: string, tree: string): Promise<Tool> {
  const [port = 0] = await freePorts(1)
  const repository = join(home, 'restic')
  await runClient(home, 'restic', ['init'])
  const server = new Program('rclone', ['serve', 'restic', '--addr', `127.0.0.1:${port}`, repository])
  parts.defer(async () => void (await server.stop()))
  await server.waitFor(/Serving restic REST API/)
  const run = (url: string, ...words: string[]): Promise<ClientRun> =>
    runClient(home, 'restic', ['--repo', `rest:${url}/`, '--cacert', CERTIFICATE, '--quiet', ...words])
  return {
    name: 'restic',
    port,
    save: (url) => run(url, 'backup', tree),
    restore: async (url, target) => [await run(url, 'restore', 'latest', '--target', target), target + tree]
  }
}
