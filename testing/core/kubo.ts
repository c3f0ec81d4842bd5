import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { removeDirectory, temporaryDirectory } from '../temp-directory.ts'

/** An IPFS node in a directory of its own, which goes with it. */
export interface TestNode {
  /** Multiaddress of its RPC. */
  api: string
  /** Its directory. */
  repo: string
  stop(): Promise<void>
}

/** Starts a Kubo that looks for no others. */
export async function startKubo(program: string): Promise<TestNode> {
  const repo = await temporaryDirectory()
  const env = { ...process.env, IPFS_PATH: repo, IPFS_TELEMETRY: 'off' }
  const run = async (...args: string[]): Promise<unknown> => promisify(execFile)(program, args, { env })
  await run('init', '--empty-repo', '--profile=test')
  // The profile keeps to the loopback but for these two.
  await run('config', '--json', 'AutoConf.Enabled', 'false')
  await run('config', 'Routing.Type', 'none')
  const daemon = spawn(program, ['daemon'], { env, stdio: ['ignore', 'pipe', 'inherit'] })
  for await (const line of daemon.stdout) if (String(line).includes('Daemon is ready')) break
  return {
    api: (await readFile(join(repo, 'api'), 'utf8')).trim(),
    repo,
    stop: async () => {
      daemon.kill()
      await once(daemon, 'exit')
      await removeDirectory(repo)
    }
  }
}
