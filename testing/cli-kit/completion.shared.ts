import { arg, bool, GoCommand, string } from '../../packages/lib/cli-kit/src/index.ts'
import type { Program } from '../../packages/lib/cli-kit/src/index.ts'

class Show extends GoCommand {
  static override summary = "Prints a friend's name"
  static override flags = {
    name: string({ char: 'n', summary: 'a: name' }),
    color: string({ choices: ['red', 'green'] }),
    friend: string({ choices: { command: 'friends' } }),
    loud: bool(),
    secret: bool({ hidden: true })
  }

  static override args = { whom: arg({ choices: { command: 'friends' } }) }

  async run(): Promise<void> {}
}

class Hidden extends GoCommand {
  static override hidden = true

  async run(): Promise<void> {}
}

export const program: Program = {
  bin: 'my-prog',
  version: '1',
  summary: 'a program',
  description: '',
  globals: { host: string({ char: 'l' }), debug: bool() },
  commands: [
    { name: 'show', load: async () => Show },
    { name: 'secret', load: async () => Hidden },
    { name: 'group', summary: 'Groups', commands: [{ name: 'inner', load: async () => Show }] },
    { name: '<friend>', summary: 'Of any friend', commands: [{ name: 'greet', load: async () => Show }] }
  ],
  exits: { noCommand: 0, unknownCommand: 'message' }
}
