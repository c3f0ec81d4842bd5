import { Time } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { asNewRequest, requestTimeOf, withRequestTimeOf } from '../../src/state/index.ts'

const seconds = fc.integer({ min: 0, max: 20 })

function pinAt(time: number): Pin {
  return testPin(testCid(1), { timestamp: new Time(time, 0, 0) })
}

it('covers a pin through moves, and never after a new request, whatever the clocks of the peers show', async () => {
  const changes = fc.array(fc.record({ time: seconds, isRequest: fc.boolean() }))
  await fc.assert(
    fc.property(seconds, seconds, changes, (created, loss, steps) => {
      let pin = pinAt(created)
      let isCovered = created <= loss
      for (const { time, isRequest } of steps) {
        const changed = { ...pin, timestamp: new Time(time, 0, 0) }
        pin = isRequest ? asNewRequest(changed, loss) : withRequestTimeOf(pin, changed, loss)
        isCovered &&= !isRequest
        expect(requestTimeOf(pin) <= loss).toBe(isCovered)
      }
    })
  )
})

it('adds no metadata to pins unless a loss is accepted, nor to later pins', () => {
  const pin = pinAt(10)
  const results = [undefined, 5].flatMap((loss) => [asNewRequest(pin, loss), withRequestTimeOf(pinAt(7), pin, loss)])
  for (const result of results) expect(result).toBe(pin)
})
