import { expect, it } from '@jest/globals'
import { timeSliced } from '../../src/index.ts'

it('timeSliced runs one long step in each turn of the event loop, however many wait', async () => {
  let turn = 0
  let timer = setImmediate(function count() {
    turn++
    timer = setImmediate(count)
  })
  const step = (): number => {
    for (const start = performance.now(); performance.now() - start < 11;);
    return turn
  }
  const turns = await Promise.all(Array.from({ length: 5 }, () => timeSliced(step)))
  clearImmediate(timer)
  expect(new Set(turns).size).toBe(5)
})
