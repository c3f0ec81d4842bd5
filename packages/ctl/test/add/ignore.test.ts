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
  expect(['a', 'b', 'c/', 'c/d'].filter((path) => ignores?.(path, '/source') !== true)).toEqual(kept)
})

it('takes an absolute path of a source literally, as a warning prints it', async () => {
  const ignores = await ignoreRules(['/source/[ab]', '/source/c', '/source/d\\ne', '/other/a'], '')
  const paths = ['[ab]', 'a', 'c/', 'source/c', 'd\ne']
  expect(paths.filter((path) => ignores?.(path, '/source') !== true)).toEqual(['a', 'source/c'])
})
