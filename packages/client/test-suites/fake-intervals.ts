import type { jest } from '@jest/globals'

/** Fakes only `setInterval`, which measures the idle time of a peer, so that real connections keep working. */
export const ONLY_INTERVALS: Parameters<typeof jest.useFakeTimers>[0] = {
  doNotFake: ['Date', 'hrtime', 'performance', 'setImmediate', 'clearImmediate', 'setTimeout', 'clearTimeout']
}
