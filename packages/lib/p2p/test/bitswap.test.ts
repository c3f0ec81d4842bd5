import { describe, expect, it } from '@jest/globals'
import { decodeBitswap } from '@ipfs-cluster/p2p/bitswap'

const repeat = (hex: string, count: number): Buffer => Buffer.from(hex.repeat(count), 'hex')

describe('decodeBitswap', () => {
  it('merges the wantlists of a message, up to the maximum', () => {
    expect(decodeBitswap(repeat('0a040a021801', 3), 2).entries).toEqual([{ cancel: true }, { cancel: true }])
  })

  it('accepts an unknown type of want', () => {
    expect(decodeBitswap(repeat('0a040a022007', 1), 2).entries).toEqual([{ wantType: 7 }])
  })

  it.each([
    ['wantlists', '0a00'],
    ['blocks', '1a00'],
    ['entries in many wantlists', `0a64${'0a00'.repeat(50)}`]
  ])('rejects 4 MiB of empty %s', (_, hex) => {
    expect(() => decodeBitswap(repeat(hex, Math.floor(2 ** 23 / hex.length)), 1024)).toThrow('more than')
  })
})
