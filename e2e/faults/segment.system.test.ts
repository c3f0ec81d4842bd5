import { expect } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { startChild } from '../../packages/runtime/test/helpers/child.ts'
import { removeFolder, temporaryFolder } from '../../packages/runtime/test/helpers/temp-folder.ts'

// `ulimit` counts in blocks, which are larger than the header.
needs('prlimit').it('a segment is not created if the disk has room for a part of its header', async () => {
  const folder = await temporaryFolder()
  try {
    // A file size limit simulates a full disk.
    const limit = "trap '' XFSZ; prlimit --pid $$ --fsize=5"
    const child = startChild(new URL('../harness/programs/segment-creator.ts', import.meta.url), [folder], limit)
    expect(await Array.fromAsync(child.lines)).toEqual(['ENOSPC'])
  } finally {
    await removeFolder(folder)
  }
})
