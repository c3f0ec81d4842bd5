import { needs } from '../../scripts/jest/needs.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { runScript } from './user-script.shared.ts'

needs('bash', 'jq').it('a script that a person has written runs with our programs', async () => {
  await runScript('ours', OUR_BINS)
})
