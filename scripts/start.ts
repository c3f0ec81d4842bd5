/**
 * `npm start`: a demonstration of the whole system. Starts a cluster of peers with embedded IPFS nodes on this machine,
 * adds a file or directory, waits for its replicas, reads it back through another peer, and runs until Ctrl-C.
 */
import { formatTable, shellWord } from '@ipfs-cluster/cli-kit'
import type { CID } from 'multiformats/cid'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { buildPrograms } from './lib/build.ts'
import { BIN_DIRECTORY, restoreOwner, root } from './lib/project.ts'
import { add, replicasFor } from './quickstart/adding.ts'
import { listed, QuickstartCluster } from './quickstart/cluster.ts'
import type { Source } from './quickstart/content.ts'
import { readSource } from './quickstart/content.ts'
import { writeLoginScript } from './quickstart/login.ts'
import { memoryOf } from './quickstart/memory.ts'
import { readOptions, shown } from './quickstart/options.ts'
import { ADMIN, withoutClusterSettings } from './quickstart/peer.ts'
import type { QuickstartPeer } from './quickstart/peer.ts'
import type { BusyPort } from './quickstart/ports.ts'
import { choosePorts, freePorts } from './quickstart/ports.ts'
import { formatBytes } from './quickstart/progress.ts'
import type { Placement } from './quickstart/replication.ts'
import { fetchedSoFar, placementRows, replicated } from './quickstart/replication.ts'
import { verify } from './quickstart/verify.ts'

const CTL = join(BIN_DIRECTORY, 'ipfs-cluster-ctl')

process.on('exit', restoreOwner)
const interrupted = new AbortController()
const { signal } = interrupted
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(name, () => interrupted.abort(new Error('interrupted')))
}

try {
  await main()
} catch (err) {
  if (signal.aborted) process.exitCode = 0
  else {
    process.stderr.write(`\n${err instanceof Error ? err.message : String(err)}\n`)
    process.exitCode = 1
  }
}

async function main(): Promise<void> {
  const options = readOptions(process.argv.slice(2))
  if (typeof options === 'string') return void process.stdout.write(options)
  const source = await readSource(options.path)
  await buildPrograms(print)
  signal.throwIfAborted()

  const started = performance.now()
  const { ports, busy } = options.freePorts
    ? { ports: await freePorts(options.peers), busy: [] }
    : await choosePorts(options.peers)
  const cluster = new QuickstartCluster(options.directory, ports, options.consensus)
  printLines(cluster.describe(shown(options.directory)))
  try {
    await cluster.start(signal, options.users)
    printLines(describeBusy(busy, cluster))
    print(`Ready after ${((performance.now() - started) / 1000).toFixed(1)} s: ${describeReady(cluster)}\n`)
    const added = await Promise.race([addAndVerify(cluster, source), cluster.failed()])
    if (options.once) return
    print(`\nView the content at ${added.reader.gatewayUrl}/ipfs/${added.cid.toString()}`)
    const { first } = cluster
    print(`Web console: ${shown(CTL)} ${hostFlag(first)} console`)
    if (first.password === undefined) printNextSteps(cluster, source, added)
    else printUserSteps(first, await writeLoginScript(first.client, options.directory))
    await untilInterrupted(cluster)
  } finally {
    const code = await cluster.stop()
    if (signal.aborted || options.once) print(code === 0 ? 'Stopped.' : `A peer stopped with exit code ${code}.`)
    if (code !== 0) process.exitCode = 1
  }
}

/** The added content, and the peer through which it was read back. */
interface Added {
  cid: CID
  reader: QuickstartPeer
}

async function addAndVerify(cluster: QuickstartCluster, source: Source): Promise<Added> {
  const { first, peers } = cluster
  const content = `${source.files.length === 1 ? '1 file' : `${source.files.length} files`}, ${formatBytes(source.size)}`
  const { min, max } = replicasFor(peers.length)
  const asked = peers.length === 1 ? '' : ` on ${first.name} with ${min === max ? min : `${min} to ${max}`} replicas`
  print(`Adding ${source.name} (${content})${asked}`)
  const before = await fetchedSoFar(cluster, signal)
  const cid = await add(cluster, source, { signal })
  print(`  CID  ${cid.toString()}\n`)

  const placements = await replicated(cluster, { cid, size: source.size, before }, signal)
  print(`Pinned on ${listed(placements.filter(({ holds }) => holds).map(({ peer }) => peer.name))}`)
  printTable(placementRows(placements))

  const reader = readerOf(placements)
  await verify(source, cid.toString(), reader.gatewayUrl, { signal })
  print(`\nRead back through the gateway of ${reader.name}: ${content}, identical to the original\n`)
  print('By default, ipfs-cluster-ctl prints the same text as the Go release:')
  await showCtl(first, ['status', cid.toString()])
  print('Add --enc table to print a table:')
  await showCtl(first, ['status', cid.toString(), '--enc', 'table'])
  printAddresses(cluster)
  return { cid, reader }
}

/** Prints a command line of ctl and runs it. */
async function showCtl({ socketAddress, directory }: QuickstartPeer, words: readonly string[]): Promise<void> {
  print(`$ ipfs-cluster-ctl ${words.join(' ')}`)
  // The saved defaults and credentials of the user are meant for another cluster.
  const env = { ...withoutClusterSettings(process.env), XDG_CONFIG_HOME: directory }
  const ctl = spawn(CTL, ['--host', socketAddress, ...words], {
    env,
    signal,
    stdio: ['ignore', 'inherit', 'inherit']
  })
  const [code] = (await once(ctl, 'exit')) as [number | null]
  if (code !== 0) throw new Error(`the client failed with exit status ${code}`)
  print('')
}

/** Peer to read the content from: one without a replica, which has to fetch it, or else the last one. */
function readerOf(placements: readonly Placement[]): QuickstartPeer {
  const reader = placements.find(({ holds }) => !holds) ?? placements.at(-1)
  if (reader === undefined) throw new Error('there is no peer to read from')
  return reader.peer
}

function printAddresses({ peers }: QuickstartCluster): void {
  printTable([
    ['', 'REST API', 'gateway'],
    ...peers.map(({ name, restUrl, gatewayUrl }) => [name, restUrl, gatewayUrl])
  ])
  const memory = memoryOf(peers.flatMap(({ pid }) => pid ?? []))
  if (memory !== undefined) print(`Memory ${formatBytes(memory.bytes)} in ${memory.processes} processes`)
}

/**
 * A file for the suggested `add` command, other than the added one, which would get a different CID by other options.
 */
function fileToTry({ name, files }: Source): string {
  return files.length === 1 && name === 'README.md' ? 'LICENSE' : 'README.md'
}

function printNextSteps({ first, peers }: QuickstartCluster, source: Source, { cid }: Added): void {
  const last = peers.at(-1) ?? first
  const replicas = peers.length > 1 ? ' --rmin 2 --rmax 3' : ''
  print('Try:')
  for (const [peer, line] of [
    [first, 'peers ls'],
    [first, `add ${shown(join(root, fileToTry(source)))}${replicas}`],
    [first, 'pin ls --enc table'],
    [last, `status ${cid.toString()}`]
  ] as const) {
    print(`  ${shown(CTL)} ${hostFlag(peer)} ${line}`)
  }
}

function printUserSteps(peer: QuickstartPeer, loginScript: string): void {
  const portFlag = `--host /ip4/127.0.0.1/tcp/${peer.ports['REST API']}`
  printLines([
    `Log in as ${ADMIN} with the password ${peer.password}`,
    'To add a user with a quota, run in another terminal:',
    `  . ${shown(loginScript)}`,
    `  ipfs-cluster-ctl ${portFlag} user add alice --max-bytes 10MB`,
    `  ipfs-cluster-ctl ${portFlag} token add --user alice`
  ])
}

/** Option for ctl to reach the peer without credentials. */
function hostFlag({ socketAddress }: QuickstartPeer): string {
  return `--host ${shellWord(socketAddress)}`
}

function describeReady({ peers }: QuickstartCluster): string {
  if (peers.length === 1) return 'one peer with an embedded IPFS node'
  return `${peers.length} connected peers, each with an embedded IPFS node`
}

function describeBusy(busy: readonly BusyPort[], { peers }: QuickstartCluster): string[] {
  return busy.map(
    ({ peer, name, port, instead }) =>
      `Port ${port} (${name} of ${peers[peer]?.name}) is in use by another program; using ${instead} instead.`
  )
}

async function untilInterrupted(cluster: QuickstartCluster): Promise<void> {
  print('\nThe cluster keeps running until you press Ctrl-C.')
  const reportExit = (error: Error): void => {
    if (!signal.aborted) process.stderr.write(`\n${error.message}\n`)
  }
  // The other peers keep running, so that people can try an outage.
  const allExited = Promise.all(cluster.peers.map((peer) => peer.failed().catch(reportExit)))
  await Promise.race([allExited, new Promise((resolve) => signal.addEventListener('abort', resolve))])
  if (!signal.aborted) throw new Error('all peers have exited')
  print('\nStopping ...')
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}

function printTable(rows: readonly (readonly string[])[]): void {
  printLines(formatTable(rows).map((line) => `  ${line}`))
}

function printLines(lines: readonly string[]): void {
  for (const line of lines) print(line)
}
