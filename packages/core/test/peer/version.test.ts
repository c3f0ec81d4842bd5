import { readFile } from 'node:fs/promises'
import { expect, it } from '@jest/globals'
import { VERSION } from '../../src/peer/index.ts'

it('consists of the supported Go release and the version of this package', async () => {
  const text = await readFile(new URL('../../package.json', import.meta.url), 'utf8')
  const { version } = JSON.parse(text) as { version: string }
  expect(VERSION).toBe(`1.1.6+ts.${version}`)
})
