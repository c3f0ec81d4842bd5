import { needs } from '../../scripts/jest/needs.ts'
import { testFailingDisks } from './failing-disks.shared.ts'

// failing-disks.long.test.ts has all cells.
needs('kubo', 'loop-devices').describe('with failing disks', () => {
  testFailingDisks([
    { node: 'embedded', scope: 'blocks', fault: 'dies' },
    { node: 'kubo', scope: 'repository', fault: 'dies' },
    { node: 'kubo', scope: 'blocks', fault: 'turns read-only' }
  ])
})
