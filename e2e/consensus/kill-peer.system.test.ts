import { testKills } from './kill-peer.shared.ts'

// kill-peer.long.test.ts runs more rounds.
testKills(5)
