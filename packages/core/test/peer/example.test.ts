import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { describe, expect, it } from '@jest/globals'
import { pinOnce } from './example.ts'

describe('the example in the package documentation', () => {
  it('is identical with the tested code', async () => {
    const example = await readFile(new URL('example.ts', import.meta.url), 'utf8')
    const docs = await readFile(new URL('../../src/index.ts', import.meta.url), 'utf8')
    const start = docs.indexOf('@example\n') + '@example\n'.length
    const lines = docs.slice(start, docs.indexOf(' */', start)).split('\n')
    expect(lines.map((line) => line.replace(/^ \* ?/, '')).join('\n')).toBe(example)
  })

  it('pins even without an IPFS node', async () => {
    const directory = await temporaryDirectory()
    try {
      // Nothing listens on port 1.
      const status = await pinOnce(join(directory, 'leveldb'), '/ip4/127.0.0.1/tcp/1', testCid(1).toString())
      expect(['pin_queued', 'pinning', 'pin_error']).toContain(status)
    } finally {
      await removeDirectory(directory)
    }
  })
})
