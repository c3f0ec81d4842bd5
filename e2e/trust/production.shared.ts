/** Commands for the peers of a production cluster. */
import { join } from 'node:path'
import type { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer, PeerOptions } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'
import type { Outcome } from '../harness/process.ts'
import { until } from '../harness/until.ts'

/** Runs `ipfs-cluster-ctl` as the account of a peer, without a host or credentials. */
export function tryCtl(peer: Peer, ...args: string[]): Promise<Outcome> {
  return runProgram(join(OUR_BINS, 'ipfs-cluster-ctl'), args, { env: peer.env, prefix: peer.prefix })
}

/**
 * Like {@link tryCtl}, but returns the trimmed output.
 *
 * @throws Error if the command fails
 */
export async function localCtl(peer: Peer, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await tryCtl(peer, ...args)
  if (code !== 0) throw new Error(`${args.join(' ')} has failed:\n${stdout}${stderr}`)
  return stdout.trim()
}

export async function invite(peer: Peer, ...args: string[]): Promise<string> {
  return (await localCtl(peer, 'peers', 'invite', ...args)).split(' ').at(-1) ?? ''
}

export async function accept(cluster: TestCluster, token: string, options: Partial<PeerOptions> = {}): Promise<Peer> {
  const peer = await cluster.make(OUR_BINS, { ...options, init: ['--join', token] })
  await peer.start()
  return peer
}

export function untilHealthy(peer: Peer): Promise<void> {
  return until(async () => (await tryCtl(peer, 'health', 'checks')).code === 0)
}
