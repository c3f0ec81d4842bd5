import { appendFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { startKubo } from '../../e2e/harness/ipfs.ts'
import { OUR_BINS, Peer } from '../../e2e/harness/peer.ts'
import { runProgram } from '../../e2e/harness/process.ts'
import type { Outcome } from '../../e2e/harness/process.ts'
import { noise } from '../lib/noise.ts'
import type { Figure, Scenario } from '../lib/scenario.ts'
import { median } from '../lib/statistics.ts'

const MIB = 1 << 20
const KUBO_BIN = process.env.IPFS_KUBO_BIN
const RUNS = 5

/** `ipfs-cluster-ctl get` beside `ipfs get`, both from the Kubo that `IPFS_KUBO_BIN` names. The Go release has no `get`. */
export const gets: Scenario = {
  name: 'gets',
  async run({ bins, scale }) {
    if (KUBO_BIN === undefined || bins !== OUR_BINS) return []
    using directory = temporaryDirectory()
    const [files, mebibytes] = scale === 'small' ? [100, 16] : [1000, 512]
    const small = join(directory.path, 'small')
    mkdirSync(small)
    for (let i = 0; i < files; i++) writeFileSync(join(small, `${i}.txt`), noise(i, 1024))
    const large = join(directory.path, 'large')
    for (let i = 0; i < mebibytes; i++) appendFileSync(large, noise(i, MIB))

    const kubo = await startKubo(KUBO_BIN, directory.path)
    const peer = await Peer.init({ directory: join(directory.path, 'peer'), ipfsPort: kubo.port })
    const ipfs = (args: string[]): Promise<Outcome> =>
      runProgram(KUBO_BIN, ['--api', `/ip4/127.0.0.1/tcp/${kubo.port}`, ...args], { env: { HOME: directory.path } })
    try {
      await peer.start()
      return [
        ...(await compare(`${files} files of 1 KiB`, peer, ipfs, ['--chunker=size-256', small])),
        ...(await compare(`a file of ${mebibytes} MiB`, peer, ipfs, [large]))
      ]
    } finally {
      await peer.stop()
      await kubo.stop()
    }
  }
}

/** @param source - arguments of `add` */
async function compare(
  name: string,
  peer: Peer,
  ipfs: (args: string[]) => Promise<Outcome>,
  source: string[]
): Promise<Figure[]> {
  const cid = (await peer.ctl('add', '--recursive', '--quieter', '--cid-version=1', ...source)).stdout.trim()
  const output = join(peer.directory, 'output')
  const time = async (program: typeof ipfs): Promise<number> => {
    const start = performance.now()
    const { code, stderr } = await program(['get', '--output', output, cid])
    if (code !== 0) throw new Error(`get failed: ${stderr}`)
    const duration = performance.now() - start
    rmSync(output, { recursive: true })
    return duration
  }
  const ours: number[] = []
  const kubos: number[] = []
  for (let run = 0; run < RUNS; run++) {
    kubos.push(await time(ipfs))
    ours.push(await time((args) => peer.ctl(...args)))
  }
  return [
    { name, value: median(ours), unit: 'ms' },
    { name: `${name}, by ipfs get`, value: median(kubos), unit: 'ms' }
  ]
}
