import { describe, expect, it } from '@jest/globals'
import { IncomingMessage } from 'node:http'
import { Socket } from 'node:net'
import { bodyBatches } from '../src/body-batches.ts'

const PIECE = Buffer.alloc(64 * 1024)

/** A request whose body arrives by `push`. */
function request(): IncomingMessage {
  return new IncomingMessage(new Socket())
}

describe('bodyBatches', () => {
  it('group chunks that arrive together, and end with the body', async () => {
    const body = request()
    const reading = Array.fromAsync(bodyBatches(body))
    for (let i = 0; i < 3; i++) body.push(PIECE)
    await new Promise(setImmediate)
    await new Promise(setImmediate)
    body.push(PIECE)
    body.push(null)
    expect((await reading).map((pieces) => pieces.length)).toEqual([3, 1])
  })

  it('are bounded, however small the pieces are', async () => {
    const body = request()
    for (let i = 0; i < 10_000; i++) body.push(PIECE.subarray(0, 1))
    body.push(null)
    const lengths = (await Array.fromAsync(bodyBatches(body))).map((pieces) => pieces.length)
    expect(Math.max(...lengths)).toBeLessThan(3000)
    expect(lengths.reduce((sum, length) => sum + length)).toBe(10_000)
  })

  it('end with an error if the client disconnects', async () => {
    const body = request()
    const batches = bodyBatches(body)
    const first = batches.next()
    body.push(PIECE)
    expect((await first).value).toHaveLength(1)
    body.destroy(new Error('aborted'))
    await expect(batches.next()).rejects.toThrow('aborted')
  })

  it('leave the connection open when they are left early', async () => {
    const body = request()
    body.push(PIECE)
    const batches = bodyBatches(body)
    await batches.next()
    await batches.return()
    expect(body.isPaused()).toBe(true)
    expect(body.destroyed).toBe(false)
  })
})
