import { testKills } from './kill-peer.shared.ts'

testKills(20)
