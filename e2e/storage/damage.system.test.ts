import { describe } from '@jest/globals'
import { testRecovery } from './damage.shared.ts'

describe('two peers, one with a damaged datastore', () => {
  // damage.long.test.ts runs more seeds.
  testRecovery([
    [9, 'killed'],
    [12, 'stopped'],
    [14, 'stopped']
  ])
})
