import { describe, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { checkCell } from './node-stores.shared.ts'

describe('an embedded IPFS node', () => {
  it('keeps the blocks that an older index lacks', () => checkCell('index', 'older'))
  it('refuses the index of another node', () => checkCell('index', 'foreign'))
  it('finds its blocks again after a start without their disk', () => checkCell('blocks', 'back'))
})

needs('root', 'kubo').describe('a peer with Kubo', () => {
  it('pins its content again in an empty repository', () => checkCell('kubo', 'empty'))
})
