import { testDamage } from './damaged-go-datastores.shared.ts'

// damaged-go-datastores.long.test.ts runs more rounds.
testDamage({ flips: 30, truncations: 10 })
