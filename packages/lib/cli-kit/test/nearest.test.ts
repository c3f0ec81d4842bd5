import { describe, expect, it } from '@jest/globals'
import { GoCommand } from '../src/index.ts'
import type { CommandNode } from '../src/index.ts'
import { commandHint } from '../src/nearest.ts'

class Nothing extends GoCommand {
  async run(): Promise<void> {}
}

const leaf = (name: string): CommandNode => ({ name, load: async () => Nothing })
const commands: CommandNode[] = [
  ...['id', 'add', 'status', 'recover', 'version'].map(leaf),
  { name: 'pin', summary: '', commands: ['add', 'rm', 'ls', 'update'].map(leaf) },
  { name: 'peers', summary: '', commands: ['ls', 'rm'].map(leaf) }
]

describe('commandHint', () => {
  it.each([
    ['stauts', ['status']],
    ['Status', ['status']],
    ['stat', ['status']],
    ['recvoer', ['recover']],
    ['list', ['pin ls', 'peers ls']],
    ['remove', ['pin rm', 'peers rm']],
    ['pni', ['pin']],
    ['frobnicate', []],
    ['', []],
    ['x', []]
  ])('%j: %j', async (word, expected) => {
    const hint = (await commandHint(word, commands))?.text ?? ''
    expect([...hint.matchAll(/'(.+?)'/g)].map(([, name]) => name)).toEqual(expected)
  })

  it('searches within a group, and returns the full command', async () => {
    expect(await commandHint('list', [leaf('add'), leaf('ls')], 'pin')).toEqual({
      text: "did you mean 'pin ls'?",
      isGuess: true
    })
  })
})
