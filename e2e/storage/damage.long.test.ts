import { describe } from '@jest/globals'
import { seeds } from '../harness/seeds.ts'
import { testRecovery } from './damage.shared.ts'

const ENDINGS = ['killed', 'stopped'] as const

describe('two peers, one with a damaged datastore', () => {
  testRecovery(seeds({ first: 0, count: 50 }).flatMap((seed) => ENDINGS.map((ending) => [seed, ending] as const)))
})
