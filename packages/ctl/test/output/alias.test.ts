import { Alias, AliasVersion, parseCid } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import { aliasLogPrinter } from '../../src/output/alias.ts'

it('marks a fork, and names the commands that resolve it', () => {
  const version = { ...AliasVersion.zero(), version: '7-3f9a1c', cid: parseCid('bafkqaalb'), isEdit: true }
  const textOf = (isFork: boolean): string =>
    JSON.stringify(
      aliasLogPrinter.view?.({ ...Alias.zero(), name: 'www', versions: [{ ...version, state: 'previous', isFork }] })
    )
  expect(textOf(true)).toMatch(
    /previous fork.*alias diff www 7-3f9a1c.*alias rm www@7-3f9a1c.*alias rollback www 7-3f9a1c/
  )
  expect(textOf(false)).toContain('previous edit')
  expect(textOf(false)).not.toContain('fork')
})
