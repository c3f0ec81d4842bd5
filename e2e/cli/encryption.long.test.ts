import { expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { needs } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { createData, expectEncryptedData, shell } from './encryption.shared.ts'

const MAX_MEMORY_MIB = 150
const TIMEOUT = 20 * 60_000

/** Runs `ipfs-cluster-ctl`, and returns its output and its peak memory in MiB. */
async function measure(peer: Peer, args: string): Promise<{ stdout: string; memory: number }> {
  const stdout = await shell(peer, `command time -o cost -f '%M %U %S' $CTL ${args}`)
  const [kib = NaN, user = NaN, system = NaN] = readFileSync(join(peer.directory, 'cost'), 'utf8')
    .split(' ')
    .map(Number)
  console.log(`${args}: ${Math.round(kib / 1024)} MiB, ${(user + system).toFixed(1)} s of CPU time`)
  return { stdout, memory: kib / 1024 }
}

needs('age', 'bash', 'bun', 'time', 'zstd').describe('client-side encryption', () => {
  it(
    'adds and restores a directory of 1 GiB in bounded memory',
    async () => {
      await using cluster = new TestCluster()
      const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined })
      createData(peer, 1 << 30, 1000)
      await shell(peer, '$CTL key add')
      const add = await measure(peer, 'add --encrypt -r -Q data')
      await expectEncryptedData(peer, add.stdout)
      const get = await measure(peer, `get -o restored ${add.stdout}`)
      await shell(peer, 'diff -rq --no-dereference data restored')
      expect(add.memory).toBeLessThan(MAX_MEMORY_MIB)
      expect(get.memory).toBeLessThan(MAX_MEMORY_MIB)
    },
    TIMEOUT
  )
})
