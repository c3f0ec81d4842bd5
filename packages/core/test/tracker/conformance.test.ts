import { pinTrackerSuite } from '@ipfs-cluster/core/test-suites/pin-tracker'
import { pinTracker } from '../../src/tracker/index.ts'

pinTrackerSuite('the stateless tracker', pinTracker())
