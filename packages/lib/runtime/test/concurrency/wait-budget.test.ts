import { afterEach, expect, it, jest } from '@jest/globals'
import { WaitBudget } from '../../src/index.ts'

afterEach(() => void jest.useRealTimers())

it('is shared by waits that follow each other, and grows with progress', async () => {
  jest.useFakeTimers()
  const budget = new WaitBudget(1000)
  const wait = async (milliseconds: number): Promise<string[]> => {
    const pending = budget.wait(new Map([['peer', new Promise((resolve) => setTimeout(resolve, milliseconds))]]))
    await jest.runAllTimersAsync()
    return pending
  }
  expect([await wait(600), await wait(600), await wait(10)]).toEqual([[], ['peer'], ['peer']])
  budget.add(100)
  expect(await wait(10)).toEqual([])
})
