import { readFileSync } from 'node:fs'
import { expect, it } from '@jest/globals'
import { play, scriptsIn } from './script.ts'

const scripts = scriptsIn(readFileSync(new URL('rules.txt', import.meta.url), 'utf8'))

it.each(scripts)('$title', (script) => {
  expect(play(script)).toEqual(script.lines.filter((line) => line !== ''))
})
