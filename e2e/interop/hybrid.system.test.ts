import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { sharesContent } from './hybrid.shared.ts'

needs('kubo').describe('a cluster with embedded IPFS nodes and a Kubo node', () => {
  const kuboBin = pathOf('kubo')
  sharesContent(kuboBin, [OUR_BINS])
})
