import { describe, expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from '../harness/directory.ts'
import { runProgram } from '../harness/process.ts'

const BENCH = join(import.meta.dirname, '../../bench/main.ts')
const SCALE = process.env['IPFS_CLUSTER_ERASURE_SCALE'] === 'large' ? ['--large'] : []

interface Results {
  rows: { ours: { name: string; value: number; unit: string } }[]
}

describe('adding a large file with erasure coding', () => {
  it('uses at most 50 MiB more memory than two replicas', async () => {
    using directory = temporaryDirectory()
    const file = join(directory.path, 'results.json')
    const args = ['--conditions=@ipfs-cluster/source', BENCH, ...SCALE, '--json', file, 'coded-adds']
    const { code, stdout, stderr } = await runProgram(process.execPath, args)
    expect({ code, ...(code !== 0 && { stderr }) }).toEqual({ code: 0 })
    process.stdout.write(stdout)
    const { rows } = JSON.parse(readFileSync(file, 'utf8')) as Results
    const valueOf = (name: string): number => rows.find(({ ours }) => ours.name === name)?.ours.value ?? NaN
    for (const program of ['the peer', 'any IPFS node']) {
      const [coded, plain] = ['coded', 'two replicas'].map((how) => valueOf(`${how}: peak memory of ${program}`))
      expect((coded ?? NaN) - (plain ?? NaN)).toBeLessThanOrEqual(50)
    }
  }, 3_600_000)
})
