import { startChild } from '@ipfs-cluster/testing/child'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { expect } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'

// `ulimit` counts in blocks, which are larger than the header.
needs('prlimit').it('a segment is not created if its header does not fit on the disk', async () => {
  const directory = await temporaryDirectory()
  try {
    // A file size limit simulates a full disk.
    const limit = "trap '' XFSZ; prlimit --pid $$ --fsize=5"
    const child = startChild(new URL('../harness/programs/segment-creator.ts', import.meta.url), [directory], limit)
    expect(await Array.fromAsync(child.lines)).toEqual(['ENOSPC'])
  } finally {
    await removeDirectory(directory)
  }
})
