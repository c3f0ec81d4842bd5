import { ALL_CELLS, testPeerStores } from './peer-stores.shared.ts'

testPeerStores(ALL_CELLS)
