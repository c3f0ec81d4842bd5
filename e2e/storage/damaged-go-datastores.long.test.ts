import { testDamage } from './damaged-go-datastores.shared.ts'

testDamage({ flips: 150, truncations: 50 })
