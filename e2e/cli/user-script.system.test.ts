import { needs } from '../../scripts/jest/needs.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { runScript } from './user-script.shared.ts'

needs('bash', 'jq').it('a typical user script works with this implementation', async () => {
  await runScript('ours', OUR_BINS)
})
