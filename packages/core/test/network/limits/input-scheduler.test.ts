import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, it } from '@jest/globals'
import { InputScheduler } from '../../../src/network/limits/input-scheduler.ts'

class FakeInput {
  readStatus: 'readable' | 'paused' = 'readable'
  pause = (): void => {
    this.readStatus = 'paused'
  }
  resume = (): void => {
    this.readStatus = 'readable'
  }
}

it('pauses inputs beyond the time slice, and resumes one per turn in their order', async () => {
  const scheduler = new InputScheduler(0)
  const inputs = [new FakeInput(), new FakeInput()]
  const statuses = (): string[] => inputs.map(({ readStatus }) => readStatus)
  for (const input of inputs) scheduler.onInput(input)
  expect(statuses()).toEqual(['paused', 'paused'])
  await nextTurn()
  expect(statuses()).toEqual(['readable', 'paused'])
  scheduler.onInput(inputs[0]!)
  await nextTurn()
  expect(statuses()).toEqual(['paused', 'readable'])
})

it('leaves inputs alone within the time slice', () => {
  const input = new FakeInput()
  new InputScheduler(Infinity).onInput(input)
  expect(input.readStatus).toBe('readable')
})
