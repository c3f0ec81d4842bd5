import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { startKubo } from '../../e2e/harness/ipfs.ts'
import { OUR_BINS, Peer } from '../../e2e/harness/peer.ts'
import { add, largeFile, partHead } from '../lib/add.ts'
import { noise } from '../lib/noise.ts'
import { childrenOf, cpuOfRuns, cpuSeconds, peakMemory } from '../lib/process-cost.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'

const MIB = 1 << 20
const KUBO_BIN = process.env.IPFS_KUBO_BIN
const SMALL_FILE_BYTES = 2048

/**
 * A large file, and directories of many small ones, added to one peer. Its IPFS node is the Kubo that `IPFS_KUBO_BIN`
 * names, else the embedded one, which only our release has.
 */
export const adds: Scenario = {
  name: 'adds',
  async run(context) {
    if (KUBO_BIN === undefined && context.bins !== OUR_BINS) return []
    const { bins, env } = context
    using directory = temporaryDirectory()
    const repo = join(directory.path, 'kubo')
    mkdirSync(repo)
    const kubo = KUBO_BIN === undefined ? undefined : await startKubo(KUBO_BIN, repo)
    const peer = await Peer.init({
      directory: directory.path,
      bins,
      ...(env && { env }),
      ...(kubo && { ipfsPort: kubo.port })
    })
    try {
      await peer.start()
      return await measure(peer, () => cpuSeconds(kubo?.pid ?? childrenOf(peer.daemon.pid)[0]), context)
    } finally {
      await peer.stop()
      await kubo?.stop()
    }
  }
}

/** @param nodeSeconds - CPU time that the IPFS node has used */
async function measure(peer: Peer, nodeSeconds: () => number, { scale }: ScenarioContext): Promise<Figure[]> {
  const size = (scale === 'small' ? 16 : 512) * MIB
  const files = scale === 'small' ? 200 : 2000
  await add(peer, largeFile(MIB, 1_000_000))
  const before = cpuSeconds(peer.daemon.pid)
  const nodeBefore = nodeSeconds()
  const large = await add(peer, largeFile(size, 0))
  const cpu = cpuSeconds(peer.daemon.pid) - before
  const withNode = cpu + nodeSeconds() - nodeBefore
  const sent = await add(peer, smallFiles(files))
  const tiny = await addByCtl(
    peer,
    directoryOf(peer.directory, 'tiny', 3 * files, (i) => Buffer.from(`${i % 10}\n`))
  )
  const nodeBeforeSmall = nodeSeconds()
  const small = await addByCtl(
    peer,
    directoryOf(peer.directory, 'small', files, (i) => noise(3_000_000 + i, SMALL_FILE_BYTES))
  )
  const smallTotal = small.ctl + small.peer + nodeSeconds() - nodeBeforeSmall
  return [
    { name: 'a large file', value: size / MIB / large, unit: 'MiB/s' },
    { name: 'CPU of the peer for it', value: (cpu * 1000) / (size / MIB), unit: 'ms/MiB' },
    { name: 'CPU of peer and IPFS node for it', value: (withNode * 1000) / (size / MIB), unit: 'ms/MiB' },
    { name: `${files} files of 2 KiB`, value: files / sent, unit: '1/s' },
    { name: 'CPU of ctl, peer and IPFS node for as many', value: (smallTotal * 1e6) / files, unit: 'us/file' },
    { name: `CPU of ctl for ${3 * files} files of 2 bytes`, value: (tiny.ctl * 1e6) / (3 * files), unit: 'us/file' },
    { name: 'CPU of the peer for them', value: (tiny.peer * 1e6) / (3 * files), unit: 'us/file' },
    { name: 'peak memory of the peer', value: peakMemory(peer.daemon.pid), unit: 'MiB' }
  ]
}

/** @returns CPU time in seconds */
async function addByCtl(peer: Peer, directory: string): Promise<{ ctl: number; peer: number }> {
  const before = cpuSeconds(peer.daemon.pid)
  const host = `/ip4/127.0.0.1/tcp/${peer.restPort}`
  const command = [join(peer.bins, 'ipfs-cluster-ctl'), '--host', host, 'add', '--recursive', '--quieter', directory]
  const ctl = await cpuOfRuns(command, 1)
  return { ctl, peer: cpuSeconds(peer.daemon.pid) - before }
}

function directoryOf(parent: string, name: string, count: number, contentOf: (i: number) => Uint8Array): string {
  const directory = join(parent, name)
  mkdirSync(directory)
  for (let i = 0; i < count; i++) writeFileSync(join(directory, `${i}.txt`), contentOf(i))
  return directory
}

function* smallFiles(count: number): Generator<Uint8Array> {
  for (let i = 0; i < count; i++) {
    yield partHead(`directory%2F${i}`)
    yield noise(2_000_000 + i, SMALL_FILE_BYTES)
  }
}
