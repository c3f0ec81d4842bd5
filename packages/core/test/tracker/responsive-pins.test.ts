import { expect, it } from '@jest/globals'
import { abortable } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { ResponsivePins } from '../../src/tracker/responsive-pins.ts'
import type { PinLister } from '../../src/tracker/responsive-pins.ts'

const TIMES = { pingAfter: 1, pingTimeout: 5 }

/** Waits until the signal aborts, like a call to a node that accepts requests and never answers. */
function never(options: AbortOptions = {}): Promise<never> {
  return abortable(new Promise<never>(() => {}), options)
}

const HANGING: PinLister = {
  ready: never,
  findPins: (_type, _cids, options) => never(options),
  async *pins(_types, options) {
    yield await never(options)
  }
}

it('ends the calls to a node that hangs', async () => {
  const pins = new ResponsivePins(HANGING, TIMES)
  const timeout = { name: 'TimeoutError', message: 'not responding' }
  await expect(Array.fromAsync(pins.pins(['recursive'], {}))).rejects.toMatchObject(timeout)
  await expect(pins.findPins('recursive', ['a'], {})).rejects.toMatchObject(timeout)
})

it('waits for a node that is busy', async () => {
  const isListed = Promise.withResolvers<void>()
  let pings = 0
  const pins = new ResponsivePins(
    {
      ready: async () => {
        if (++pings % 3 === 0) isListed.resolve()
      },
      findPins: async (_type, cids) => {
        await isListed.promise
        return new Set(cids)
      },
      async *pins() {
        await isListed.promise
        yield [{ cid: 'a', status: 'recursive' }]
      }
    },
    TIMES
  )
  expect(await pins.findPins('recursive', ['a'], {})).toEqual(new Set(['a']))
  expect(await Array.fromAsync(pins.pins(['recursive'], {}))).toEqual([[{ cid: 'a', status: 'recursive' }]])
})
