import { spawnSync } from 'node:child_process'
import { expect, it } from '@jest/globals'
import { startChild } from '../../../utils/test/helpers/child.ts'
import { removeFolder, temporaryFolder } from '../../../utils/test/helpers/temp-folder.ts'

// `ulimit` counts in blocks, which are larger than the header.
const itWithPrlimit = spawnSync('prlimit', ['--version']).status === 0 ? it : it.skip

itWithPrlimit('a segment is not created if the disk has room for a part of its header (needs prlimit)', async () => {
  const folder = await temporaryFolder()
  try {
    // A file size limit simulates a full disk.
    const limit = "trap '' XFSZ; prlimit --pid $$ --fsize=5"
    const child = startChild(new URL('segment-creator.ts', import.meta.url), [folder], limit)
    expect(await Array.fromAsync(child.lines)).toEqual(['ENOSPC'])
  } finally {
    await removeFolder(folder)
  }
})
