import { join } from 'node:path'
import { expect } from '@jest/globals'
import { discardUnpinned } from '../harness/garbage.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { Program } from '../harness/process.ts'
import { until } from '../harness/until.ts'
import { objectsOf, rpc } from '../interop/kubo-rpc.shared.ts'

export const local = (port: number | string | undefined): string => `http://127.0.0.1:${port}`

export const serviceOf = ({ env }: Peer): string =>
  `pinning-service=${local(env['CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS']?.split('/').at(-1))}`

/** Runs an import that must succeed, and returns its summary. */
export async function importInto(peer: Peer, ...flags: string[]): Promise<Record<string, number>> {
  const { code, stdout, stderr } = await peer.ctlOf(OUR_BINS, '--enc', 'json', 'pin', 'import', '--wait', ...flags)
  // An import reports each expiry, policy or sharding that it drops. `archive.system.test.ts` checks those lines.
  const others = stderr.replace(/^warning: .*: dropped the .*\n/gm, '')
  expect({ code, stderr: others.slice(0, 2000) }).toEqual({ code: 0, stderr: '' })
  return JSON.parse(stdout) as Record<string, number>
}

/** Starts an import, and kills it when the condition holds. */
export async function killImport(peer: Peer, flags: string[], condition: () => Promise<boolean>): Promise<void> {
  const args = ['--host', local(peer.restPort), 'pin', 'import', '--wait', ...flags]
  const program = new Program(join(OUR_BINS, 'ipfs-cluster-ctl'), args, { env: peer.env, prefix: peer.prefix })
  try {
    await until(async () => !program.running || condition())
  } finally {
    await program.stop('SIGKILL')
  }
  expect([await program.exited, program.stdout + program.stderr]).toEqual(['SIGKILL', ''])
}

/** The names of all pins by CID. */
export async function namesIn(peer: Peer): Promise<Record<string, string>> {
  const text = await (await fetch(`${peer.rest}/allocations`)).text()
  return Object.fromEntries(
    objectsOf<{ cid: string; name: string }>({ status: 200, text }).map(({ cid, name }) => [cid, name])
  )
}

/** Reads files from the IPFS node of a peer, after a garbage collection and without the network. */
export async function storedText(peer: Peer, cids: readonly string[]): Promise<string> {
  await discardUnpinned([peer])
  let text = ''
  for (let start = 0; start < cids.length; start += 100)
    text += (await rpc(peer.ipfsRpc, `cat?offline=true&arg=${cids.slice(start, start + 100).join('&arg=')}`)).text
  return text
}
