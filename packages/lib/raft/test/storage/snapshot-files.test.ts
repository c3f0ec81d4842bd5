import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { startChild } from '@ipfs-cluster/testing/child'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { expect, it } from '@jest/globals'

it('a snapshot is discarded if the disk fills up during the last write', async () => {
  const directory = await temporaryDirectory()
  try {
    // A file size limit simulates a full disk.
    const child = startChild(new URL('snapshot-writer.ts', import.meta.url), [directory], "trap '' XFSZ; ulimit -f 100")
    expect(await Array.fromAsync(child.lines)).toEqual(['EFBIG'])
    expect(await readdir(join(directory, 'snapshots'))).toEqual([])
  } finally {
    await removeDirectory(directory)
  }
})
