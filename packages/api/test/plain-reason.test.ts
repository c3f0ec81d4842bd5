import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { plainReason } from '../src/plain-reason.ts'

const CID = 'bafybeigdyrzt5sfp7udm7hu76uh7y26nf3efuylqabf3oclgtqy55fbzdi'
const PIN = `http://127.0.0.1:5001/api/v0/pin/add?arg=${CID}&recursive=true&progress=true`

describe('plainReason', () => {
  it.each([
    [
      `Post "${PIN}": dial tcp 127.0.0.1:5001: connect: connection refused`,
      'the IPFS node is down (nothing is listening on 127.0.0.1:5001)'
    ],
    [
      'Post "http+unix://ipfs/api/v0/id": dial unix /run/ipfs.sock: connect: no such file or directory',
      'the IPFS node is down (nothing is listening on /run/ipfs.sock)'
    ],
    [`Post "${PIN}": no response within 300s (pin_timeout)`, 'no provider sent a block for 300s (pin_timeout)'],
    [
      `Post "${PIN}": no response within 9s (pin_timeout: time without progress): no provider found`,
      'no provider sent a block for 9s (pin_timeout): no provider found'
    ],
    [
      `Post "${PIN}": no response within 300s (ipfs_request_timeout)`,
      'the IPFS node at 127.0.0.1:5001: no response within 300s (ipfs_request_timeout)'
    ],
    [
      `Post "http://10.0.0.1:9094/pins/ipfs/${CID}?name=": dial tcp 10.0.0.1:9094: connect: connection refused`,
      'nothing is listening on 10.0.0.1:9094'
    ],
    [
      'Get "http://node:9094/id": dial tcp 10.0.0.1:9094: connect: no route to host',
      'the peer at 10.0.0.1:9094: no route to host'
    ],
    [
      `IPFS error (pin/add?arg=${CID}&recursive=true). Code: 200. Message: pin: write /ipfs/x: no space left on device`,
      'no space left on device (pin: write /ipfs/x)'
    ],
    [`IPFS error (pin/add?arg=${CID}). Code: 500. Message: merkledag: not found`, 'merkledag: not found'],
    [`IPFS request failed (is it running?) (pin/ls?arg=${CID}). Code 404: 404 page not found`, '404 page not found'],
    ['the item should be pinned but it is not', 'the item should be pinned but it is not'],
    ['', '']
  ])('%s', (message, reason) => {
    expect(plainReason(message)).toBe(reason)
  })

  it('leaves other messages as they are', async () => {
    await fc.assert(
      fc.property(fc.stringMatching(/^[a-z ]*$/), (message) => expect(plainReason(message)).toBe(message))
    )
  })
})
