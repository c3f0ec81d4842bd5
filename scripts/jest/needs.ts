import { describe, it } from '@jest/globals'
import type { Need } from '../lib/testing/prerequisites.ts'
import { describeMissing, findImpossible, findMissing, UNSUPPORTED } from '../lib/testing/prerequisites.ts'

export { pathOf } from '../lib/testing/prerequisites.ts'

/** Jest's `describe` and `it`, for tests with prerequisites. */
export interface Declarations {
  describe(name: string, body: () => void): void
  it(name: string, body: () => void | Promise<void>, timeoutMs?: number): void
}

/**
 * Declares what tests need besides Node. The test commands read these calls from the source and check them before they
 * build or run anything, so pass string literals, in the test file or its `.shared.ts` file.
 *
 * @example
 * needs('kubo').describe('a peer beside Kubo', () => { … pathOf('kubo') … })
 * needs('linux').it('names the process that holds the lock', () => { … })
 *
 * @returns functions that declare the tests. They skip them only if a need cannot exist on this operating system
 * @throws Error with installation instructions if a prerequisite is missing
 */
export function needs(...prerequisites: readonly [Need, ...Need[]]): Declarations {
  const impossible = findImpossible(prerequisites)
  if (impossible !== undefined) {
    // oxlint-disable-next-line eslint-js/no-restricted-properties -- the only place that may skip a test
    const skip = (name: string): void => it.skip(`${name} (${UNSUPPORTED}: ${impossible})`, () => undefined)
    return { describe: skip, it: skip }
  }
  const missing = findMissing(prerequisites)
  if (missing.length > 0) throw new Error(describeMissing(missing))
  return { describe, it }
}
