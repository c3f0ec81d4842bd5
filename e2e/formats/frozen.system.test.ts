/** The gate reads a part of the frozen clusters. `all-frozen.long.test.ts` reads the others. */
import { describe } from '@jest/globals'
import { testFrozenRelease } from './frozen.shared.ts'
import { IN_GATE } from './frozen.ts'
import { testUnnumberedMain } from './unnumbered.shared.ts'

describe(`the data of ${IN_GATE.release}`, () => testFrozenRelease(IN_GATE.release))
describe(`the data of ${IN_GATE.unnumbered}`, () => testUnnumberedMain(IN_GATE.unnumbered))
