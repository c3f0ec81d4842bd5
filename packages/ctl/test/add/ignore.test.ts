import { expect, it } from '@jest/globals'
import { ignoreRules } from '../../src/add/ignore.ts'

it.each([
  [
    ['c/', 'A'],
    ['a', 'b']
  ],
  [
    ['/d', '[ab]', '!b'],
    ['b', 'c/', 'c/d']
  ]
])('applies the rules %j in the format of .gitignore', async (rules, kept) => {
  const ignores = await ignoreRules(rules, '')
  expect(['a', 'b', 'c/', 'c/d'].filter((path) => ignores?.(path) !== true)).toEqual(kept)
})
