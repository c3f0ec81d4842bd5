import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { startChild } from '../../../runtime/test/helpers/child.ts'
import { removeFolder, temporaryFolder } from '../../../runtime/test/helpers/temp-folder.ts'

it('a snapshot is not kept if the disk has room for a part of its last piece', async () => {
  const folder = await temporaryFolder()
  try {
    // A file size limit simulates a full disk.
    const child = startChild(new URL('snapshot-writer.ts', import.meta.url), [folder], "trap '' XFSZ; ulimit -f 100")
    expect(await Array.fromAsync(child.lines)).toEqual(['EFBIG'])
    expect(await readdir(join(folder, 'snapshots'))).toEqual([])
  } finally {
    await removeFolder(folder)
  }
})
