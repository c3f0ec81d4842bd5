import { execFileSync } from 'node:child_process'
import { program } from '@ipfs-cluster/testing/cli-kit/completion.shared'
import { expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { completionScript } from '../../packages/lib/cli-kit/src/index.ts'

needs('bash').describe('completionScript', () => {
  it.each<[words: string[], expected: string]>([
    [[''], 'show group --host -l --debug'],
    [['s'], 'show'],
    [['--host', 'show', 'g'], 'group'],
    [['--host', ''], ''],
    [['-l', 'x', 'group', ''], 'inner'],
    [['group', 'inner', '--'], '--name --color --friend --loud'],
    [['show', '--color', ''], 'red green'],
    [['show', '--color', 'red,g'], 'red,green'],
    [['show', '--color', 'x'], ''],
    [['show', '--friend', 'a'], 'ann'],
    [['--host', 'x', 'show', '--friend', 'bob,'], 'bob,ann bob,bob bob,x'],
    [['show', 'b'], 'bob'],
    [['group', 'inner', '-n', ''], ''],
    [['show', '-n', 'group', '--l'], '--loud'],
    [['--host', 'x', 'ann', ''], 'greet'],
    [['ann', 'greet', '--color', ''], 'red green']
  ])('completes %j in bash', async (words, expected) => {
    const script = await completionScript(program, 'bash')
    // The program completes values itself, using the given host.
    const friends = 'my-prog() { echo ann; echo bob; [ "$1" != --host ] || echo "$2"; }'
    const ask = `${friends}; COMP_WORDS=(my-prog "$@"); COMP_CWORD=$#; _my_prog; echo "\${COMPREPLY[@]}"`
    const printed = execFileSync('bash', ['-c', `${script}\n${ask}`, 'bash', ...words], { encoding: 'utf8' })
    expect(printed.trim()).toBe(expected)
  })
})
