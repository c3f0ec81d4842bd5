import { afterEach, expect, it, jest } from '@jest/globals'
import { FdSink } from '../src/io.ts'

afterEach(() => void jest.restoreAllMocks())

it('the width of standard error is that of its own terminal, also if standard output is redirected', () => {
  jest.spyOn(process, 'stdout', 'get').mockReturnValue({} as never)
  jest.spyOn(process, 'stderr', 'get').mockReturnValue({ columns: 80 } as never)
  expect([new FdSink(1).columns, new FdSink(2).columns]).toEqual([undefined, 80])
})

it('output to a full pipe is retried after growing pauses, which start anew once the reader takes something', () => {
  const capacities = [...Array<number>(10).fill(0), 2, 0, 3]
  const received: number[] = []
  const write = (_fd: number, bytes: Uint8Array, offset: number): number => {
    const count = capacities.shift() ?? 0
    if (count === 0) throw Object.assign(new Error('the pipe is full'), { code: 'EAGAIN' })
    received.push(...bytes.subarray(offset, offset + count))
    return count
  }
  jest.spyOn(process.getBuiltinModule('node:fs'), 'writeSync').mockImplementation(write as never)
  const wait = jest.spyOn(Atomics, 'wait').mockReturnValue('timed-out')

  new FdSink(1).writeBytes(Uint8Array.of(1, 2, 3, 4, 5))

  expect(received).toEqual([1, 2, 3, 4, 5])
  expect(wait.mock.calls.map((call) => call[3])).toEqual([0.05, 0.1, 0.2, 0.4, 0.8, 1.6, 3.2, 6.4, 10, 10, 0.05])
})
