import { readdir, readFile } from 'node:fs/promises'
import { expect, it } from '@jest/globals'
import { DURATIONS, sweepDiskErrors } from './disk-errors.shared.ts'
import { ERRORS } from './failing-disk.ts'
import type { Fault } from './failing-disk.ts'

const CELLS = DURATIONS.flatMap((times) => Object.keys(ERRORS).map((code) => ({ code: code as Fault['code'], times })))

// The faults of an operation start at different calls, which are spread over the run. The long test tries every call.
sweepDiskErrors((calls) =>
  CELLS.map((cell, i) => ({ ...cell, after: Math.floor((((i * 4) % CELLS.length) * calls) / CELLS.length) }))
)

it('misses no file operation, because the store makes all through `disk`', async () => {
  const directory = new URL('../../src/store/', import.meta.url)
  const direct: string[] = []
  for (const name of await readdir(directory)) {
    const source = await readFile(new URL(name, directory), 'utf8')
    if (/^import (?!type).*'node:fs|\bhandle\.\w+\(/m.test(source)) direct.push(name)
  }
  // The first runs in the peer, which leaves a failed read to the store. The last manages the files of LevelDB.
  expect(direct.sort()).toEqual(['extents.ts', 'files.ts', 'recover-database.ts'])
})
