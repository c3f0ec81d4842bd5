import { afterAll, beforeAll, it } from '@jest/globals'
import { SEED } from '../../packages/core/test/hostile/attack.ts'
import { HUGE_HEIGHTS } from '../../packages/core/test/hostile/attacks/delta-blocks.ts'
import { TRUSTED_ATTACKS } from '../../packages/core/test/hostile/attacks/index.ts'
import { dagBlock, numberField } from '../../packages/core/test/hostile/bytes.ts'
import { announceHead } from '../../packages/core/test/hostile/gossip.ts'
import { HostilePeer } from '../../packages/core/test/hostile/hostile-peer.ts'
import { expectNoHarm } from '../../packages/core/test/hostile/no-harm.ts'
import { Victim } from '../../packages/core/test/hostile/victim.ts'

let both: Victim
let hostile: HostilePeer

beforeAll(async () => {
  both = await Victim.start('everybody')
  hostile = await HostilePeer.create(both.target)
})

afterAll(async () => {
  await hostile.stop()
  await both.stop()
})

it.each(TRUSTED_ATTACKS)(`$name: 200 hostile inputs with seed ${SEED} from a trusted peer do no harm`, (attack) =>
  expectNoHarm(both, attack)
)

it('new changes still get a valid height after a peer has announced huge ones', async () => {
  await both.takeSnapshot()
  for (const height of HUGE_HEIGHTS) await announceHead(hostile, dagBlock(numberField(3, height)).bytes)
  await both.expectUnharmed()
})
