import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { bool, GoCommand, splitGlobals, string } from '../src/index.ts'
import type { Program } from '../src/index.ts'

class Add extends GoCommand {
  static override flags = { name: string(), force: bool() }

  async run(): Promise<void> {}
}

const program: Pick<Program, 'globals' | 'commands'> = {
  globals: { host: string({ char: 'l' }), force: bool(), debug: bool(), internal: bool({ hidden: true }) },
  commands: [{ name: 'pin', summary: '', commands: [{ name: 'add', load: async () => Add }] }]
}

it.each([
  ['-l pin pin add', '-l pin', 'pin add'],
  ['pin --host add add', '--host add', 'pin add'],
  ['pin add --debug a -host=x b', '--debug -host=x', 'pin add a b'],
  ['--force pin add --force', '--force', 'pin add --force'],
  ['pin add --name --debug', '', 'pin add --name --debug'],
  ['pin add --name -- --debug', '--debug', 'pin add --name --'],
  ['pin add -- --debug', '', 'pin add -- --debug'],
  ['pin add -l x --internal', '', 'pin add -l x --internal'],
  ['-- -name --debug', '--debug', '-name']
])('splits %j into %j and %j', async (line, globals, words) => {
  const split = await splitGlobals(program, line.split(' '))
  expect([split.globals.join(' '), split.words.join(' ')]).toEqual([globals, words])
})

it('finds a long global flag with any value in any position', async () => {
  const value = fc.oneof(fc.string(), fc.constantFrom('--', '--host', 'add'))
  const own = fc.oneof(
    fc.constantFrom(['cid'], ['--force']),
    value.map((name) => ['--name', name])
  )
  await fc.assert(
    fc.property(fc.array(own), value, fc.nat(12), async (rest, host, position) => {
      const units = [['pin'], ['add'], ...rest]
      const split = await splitGlobals(program, units.toSpliced(position, 0, ['--host', host]).flat())
      expect(split).toEqual({ globals: ['--host', host], words: units.flat() })
    })
  )
})
