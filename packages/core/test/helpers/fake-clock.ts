import { jest } from '@jest/globals'

/** Replaces timers and clocks. Immediates stay real, because the time slices of the process depend on them. */
export function useFakeClock(): void {
  jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask', 'setImmediate'] })
}

/** Advances the clock timer by timer, and lets the work of each one finish first. */
export async function elapse(milliseconds = 100): Promise<void> {
  const end = performance.now() + milliseconds
  setTimeout(() => {}, milliseconds)
  for (;;) {
    for (let turn = 0; turn < 5; turn++) await new Promise(setImmediate)
    if (performance.now() >= end) return
    jest.advanceTimersToNextTimer()
  }
}
