import { describe, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { checkCell, STATES } from './node-stores.shared.ts'

describe.each(['index', 'blocks'] as const)('the %s of an embedded IPFS node', (name) => {
  it.each(STATES)('loses no content in the state "%s"', (state) => checkCell(name, state))
})

needs('garage').describe('the bucket of an embedded IPFS node', () => {
  it.each(STATES)('loses no content in the state "%s"', (state) => checkCell('bucket', state))
})

needs('root', 'kubo').describe('the repository of Kubo', () => {
  it.each(STATES)('loses no content in the state "%s"', (state) => checkCell('kubo', state))
})
