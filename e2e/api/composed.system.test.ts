import { it } from '@jest/globals'
import { OUR_BINS } from '../harness/peer.ts'
import { checkComposedCluster } from './composed.shared.ts'

it('a parent cluster reports PINNING until its child cluster has the replicas', () => checkComposedCluster(OUR_BINS))
