import { program } from '@ipfs-cluster/testing/cli-kit/completion.shared'
import { describe, expect, it } from '@jest/globals'
import { completionScript, SHELLS } from '../src/index.ts'

describe('completionScript', () => {
  it.each(SHELLS)('completes all visible commands and flags in %s', async (shell) => {
    const script = await completionScript(program, shell)
    for (const word of ['show', 'group', 'inner', 'name', 'loud', 'host', 'debug']) expect(script).toContain(word)
    expect(script).not.toContain('secret')
  })

  it('quotes descriptions', async () => {
    expect(await completionScript(program, 'zsh')).toContain(`'show:Prints a friend'\\''s name'`)
    expect(await completionScript(program, 'fish')).toContain(`-a show -d 'Prints a friend'\\''s name'`)
  })
})
