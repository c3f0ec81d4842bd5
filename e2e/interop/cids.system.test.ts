import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { testSameCids } from '@ipfs-cluster/testing/core/content/import/other-nodes.shared'
import { noise } from '@ipfs-cluster/testing/core/content/import/support'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { afterAll } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'

needs('kubo').describe('Kubo', () => {
  let directory = ''
  afterAll(async () => removeDirectory(directory))

  testSameCids(async () => {
    directory = await temporaryDirectory()
    const env = { HOME: directory, IPFS_PATH: join(directory, 'repo'), IPFS_TELEMETRY: 'off' }
    const run = async (...args: string[]): Promise<string> =>
      (await promisify(execFile)(pathOf('kubo'), args, { env })).stdout
    await run('init', '--profile=test')
    return async (tree, { cidVersion, rawLeaves, chunker }) => {
      const root = await mkdtemp(join(directory, 'tree-'))
      for (const [path, length] of Object.entries(tree)) {
        const place = join(root, 'd', path)
        await mkdir(dirname(place), { recursive: true })
        await writeFile(place, noise(length, length))
      }
      const shape = [`--cid-version=${cidVersion}`, `--raw-leaves=${rawLeaves}`, `--chunker=${chunker}`]
      const how = ['--offline', 'add', '-Q', '-n', '-r', '-H', '--max-file-links=174']
      const cid = await run(...how, ...shape, join(root, 'd'))
      await rm(root, { recursive: true })
      return cid.trim()
    }
  }, 25)
})
