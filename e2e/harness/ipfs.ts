import { join } from 'node:path'
import { startMockIpfs } from './mock-ipfs.ts'
import type { Namespace } from './namespace.ts'
import { freePorts } from './ports.ts'
import type { RunOptions } from './process.ts'
import { Program, runProgram } from './process.ts'

/** An IPFS node for a peer. */
export interface IpfsNode {
  /** Port of its RPC API in its own network namespace. */
  port: number
  stop(): Promise<void>
}

/** A Kubo node. */
export interface Kubo extends IpfsNode {
  /** Port of its gateway in its own network namespace. */
  gatewayPort: number
  /** URL of its gateway for the tests. */
  gateway: string
  /** URL of its RPC API for the tests. */
  rpc: string
  /** Process of its daemon. */
  readonly pid: number
  /** Kills it, like a power failure. */
  kill(): Promise<void>
  /** Starts it again. @param env - further environment variables */
  start(env?: Record<string, string>): Promise<void>
}

/** Starts a mock IPFS node: in a network namespace, if given, otherwise in this process. */
export async function mockIpfs(namespace: Namespace | undefined): Promise<IpfsNode> {
  if (namespace === undefined) return await startMockIpfs()
  const [port = 0] = namespace.ports(1)
  const args = [join(import.meta.dirname, 'programs/mock-ipfs.ts'), String(port)]
  const program = new Program(process.execPath, args, { prefix: namespace.prefix })
  await program.waitFor(/listening/)
  return { port, stop: async () => void (await program.stop('SIGKILL')) }
}

/**
 * Starts a Kubo with its repository in `directory`. It connects only to loopback addresses.
 *
 * @param config - further settings by key, such as `Gateway.NoFetch`
 */
export async function startKubo(
  bin: string,
  directory: string,
  namespace?: Namespace,
  config: Readonly<Record<string, unknown>> = {}
): Promise<Kubo> {
  const [api = 0, gateway = 0, swarm = 0] = namespace?.ports(3) ?? (await freePorts(3))
  const options: RunOptions = {
    env: { HOME: directory, IPFS_PATH: join(directory, 'ipfs'), IPFS_TELEMETRY: 'off' },
    ...(namespace && { prefix: namespace.prefix })
  }
  const run = async (...args: string[]): Promise<void> => {
    const { code, stderr } = await runProgram(bin, args, options)
    if (code !== 0) throw new Error(`ipfs ${args.join(' ')} failed:\n${stderr}`)
  }
  await run('init', '--profile=test')
  // Under its first key a Kubo publishes an empty directory. The name of another key has no content, as that of other nodes.
  await run('key', 'rotate', '--oldkey=first')
  await run('config', 'Addresses.API', `/ip4/127.0.0.1/tcp/${api}`)
  await run('config', 'Addresses.Gateway', `/ip4/127.0.0.1/tcp/${gateway}`)
  await run('config', '--json', 'Addresses.Swarm', JSON.stringify([`/ip4/127.0.0.1/tcp/${swarm}`]))
  for (const [key, value] of Object.entries(config)) await run('config', '--json', key, JSON.stringify(value))
  let daemon: Program
  const start = async (env = {}): Promise<void> => {
    daemon = new Program(bin, ['daemon'], { ...options, env: { ...options.env, ...env } })
    await daemon.waitFor(/Daemon is ready/, 60_000)
  }
  await start()
  const urlOf = async (port: number): Promise<string> => `http://127.0.0.1:${(await namespace?.reach(port)) ?? port}`
  return {
    port: api,
    gatewayPort: gateway,
    gateway: await urlOf(gateway),
    rpc: `${await urlOf(api)}/api/v0`,
    get pid() {
      return daemon.pid
    },
    start,
    kill: async () => void (await daemon.stop('SIGKILL')),
    stop: async () => void (await daemon.stop())
  }
}
