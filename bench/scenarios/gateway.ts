import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { startKubo } from '../../e2e/harness/ipfs.ts'
import { OUR_BINS, Peer } from '../../e2e/harness/peer.ts'
import { runProgram } from '../../e2e/harness/process.ts'
import { download, sendAll } from '../lib/load.ts'
import { noise } from '../lib/noise.ts'
import { childrenOf, cpuOf, memory } from '../lib/process-cost.ts'
import type { Figure, Scenario } from '../lib/scenario.ts'
import { median } from '../lib/statistics.ts'

const MIB = 1 << 20
const KUBO_BIN = process.env.IPFS_KUBO_BIN
const RUNS = 5
const CLIENTS = 16
/** Few, so that decoding directories does not dominate the result. */
const FILES_PER_DIRECTORY = 20

interface Gateway {
  port: number
  processes: { pid: number }[]
}

interface Workload {
  name: string
  amount: number
  unit: string
  run(port: number): Promise<unknown>
}

/** The gateway of an embedded node with `serve: "pinned"`, beside that of the Kubo that `IPFS_KUBO_BIN` names. */
export const gateway: Scenario = {
  name: 'gateway',
  async run({ bins, scale, env }) {
    if (KUBO_BIN === undefined || bins !== OUR_BINS) return []
    using directory = temporaryDirectory()
    const [files, requests, mebibytes] = scale === 'small' ? [100, 500, 32] : [1000, 10_000, 512]
    const site = join(directory.path, 'site')
    const names = writeSite(site, files, mebibytes)
    const peer = await Peer.init({
      directory: join(directory.path, 'peer'),
      env: { ...env, CLUSTER_IPFSNODE_GATEWAY_SERVE: 'pinned' }
    })
    const kubo = await startKubo(KUBO_BIN, directory.path)
    try {
      await peer.start()
      const add = ['add', '--recursive', '--quieter', '--cid-version=1', site]
      const api = ['--api', `/ip4/127.0.0.1/tcp/${kubo.port}`]
      const added = await peer.ctl(...add)
      const inKubo = await runProgram(KUBO_BIN, [...api, ...add], { env: { HOME: directory.path } })
      if (added.code !== 0 || added.stdout !== inKubo.stdout) {
        throw new Error(`the nodes did not add the same DAG: ${JSON.stringify([added, inKubo])}`)
      }
      const root = `/ipfs/${added.stdout.trim()}`
      const paths = Array.from({ length: requests }, (_, i) => `${root}/${names[i % files]}`)
      const ours = {
        port: peer.gatewayPort,
        processes: [peer.daemon.pid, ...childrenOf(peer.daemon.pid)].map((pid) => ({ pid }))
      }
      const kubos = { port: kubo.gatewayPort, processes: [kubo] }
      const large = await compare(ours, kubos, {
        name: `a file of ${mebibytes} MiB`,
        amount: mebibytes,
        unit: 'MiB',
        run: (port) => download(port, `${root}/large`, mebibytes * MIB)
      })
      const small = await compare(ours, kubos, {
        name: 'files of 4 KiB',
        amount: requests,
        unit: 'req',
        run: (port) => sendAll(port, 'GET', paths, CLIENTS)
      })
      return [
        ...large,
        ...small,
        { name: 'memory of the node afterwards', value: memory(ours.processes.at(-1)?.pid), unit: 'MiB' }
      ]
    } finally {
      await peer.stop()
      await kubo.stop()
    }
  }
}

/** @returns the paths of the small files */
function writeSite(site: string, files: number, mebibytes: number): string[] {
  const names = Array.from({ length: files }, (_, i) => `${Math.floor(i / FILES_PER_DIRECTORY)}/${i}.png`)
  for (const [i, name] of names.entries()) {
    mkdirSync(join(site, name, '..'), { recursive: true })
    writeFileSync(join(site, name), noise(i, 4096))
  }
  for (let i = 0; i < mebibytes; i++) appendFileSync(join(site, 'large'), noise(i, MIB))
  return names
}

async function compare(ours: Gateway, kubos: Gateway, { name, amount, unit, run }: Workload): Promise<Figure[]> {
  const measure = async ({ port, processes }: Gateway): Promise<{ rate: number; cpu: number }> => {
    const start = performance.now()
    const cpu = cpuOf(processes)
    await run(port)
    return { rate: (1000 * amount) / (performance.now() - start), cpu: (1000 * (cpuOf(processes) - cpu)) / amount }
  }
  const runs = []
  while (runs.length < RUNS) runs.push({ kubo: await measure(kubos), own: await measure(ours) })
  return [
    { name, value: median(runs.map(({ own }) => own.rate)), unit: `${unit}/s` },
    { name: `${name}, Kubo`, value: median(runs.map(({ kubo }) => kubo.rate)), unit: `${unit}/s` },
    {
      name: `${name}, speed relative to Kubo`,
      value: median(runs.map(({ own, kubo }) => own.rate / kubo.rate)),
      unit: 'x'
    },
    { name: `${name}, CPU time`, value: median(runs.map(({ own }) => own.cpu)), unit: `ms/${unit}` },
    { name: `${name}, CPU time of Kubo`, value: median(runs.map(({ kubo }) => kubo.cpu)), unit: `ms/${unit}` }
  ]
}
