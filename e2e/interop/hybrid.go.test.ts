import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { sharesContent } from './hybrid.shared.ts'

needs('go-release', 'kubo').describe('a cluster with embedded IPFS nodes, Kubo nodes and a Go peer', () => {
  const goBins = pathOf('go-release')
  sharesContent(pathOf('kubo'), [OUR_BINS, goBins])
})
