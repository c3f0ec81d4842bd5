/** The frozen clusters that `frozen.system.test.ts` leaves out of the gate. */
import { describe } from '@jest/globals'
import { testFrozenRelease } from './frozen.shared.ts'
import { frozenReleases, IN_GATE, UNNUMBERED_MAINS } from './frozen.ts'
import { testKilledUpgrade, testUnnumberedMain } from './unnumbered.shared.ts'

describe.each(frozenReleases().filter((each) => each !== IN_GATE.release))('the data of %s', testFrozenRelease)
describe.each(UNNUMBERED_MAINS.filter((each) => each !== IN_GATE.unnumbered))('the data of %s', testUnnumberedMain)
describe('an upgrade that is killed', testKilledUpgrade)
