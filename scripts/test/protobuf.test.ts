import { expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../lib/project.ts'
import { generateProtobuf } from '../lib/protobuf.ts'

it('the generated protobuf code is current; otherwise run "npm run proto"', async () => {
  const files = await generateProtobuf()
  expect(files.size).toBeGreaterThan(0)
  const outdated = [...files].filter(([path, content]) => readFileSync(join(root, path), 'utf8') !== content)
  expect(outdated.map(([path]) => path)).toEqual([])
})
