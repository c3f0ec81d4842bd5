import { describe } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { testFailingDisks } from './failing-disks.shared.ts'

const NODES = ['embedded', 'kubo'] as const
const FAULTS = ['dies', 'turns read-only', 'hangs', 'is unmounted'] as const

needs('kubo', 'loop-devices', 'bindfs').describe('with failing disks', () => {
  describe.each(['blocks', 'repository'] as const)('of the %s', (scope) => {
    testFailingDisks(NODES.flatMap((node) => FAULTS.map((fault) => ({ node, scope, fault }))))
  })
})
