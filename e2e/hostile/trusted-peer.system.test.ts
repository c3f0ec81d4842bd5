import { SEED } from '@ipfs-cluster/testing/core/hostile/attack'
import { HUGE_HEIGHTS } from '@ipfs-cluster/testing/core/hostile/attacks/delta-blocks'
import { TRUSTED_ATTACKS } from '@ipfs-cluster/testing/core/hostile/attacks/index'
import { dagBlock, numberField } from '@ipfs-cluster/testing/core/hostile/bytes'
import { announceHead } from '@ipfs-cluster/testing/core/hostile/gossip'
import { HostilePeer } from '@ipfs-cluster/testing/core/hostile/hostile-peer'
import { expectNoHarm } from '@ipfs-cluster/testing/core/hostile/no-harm'
import { Victim } from '@ipfs-cluster/testing/core/hostile/victim'
import { afterAll, beforeAll, it } from '@jest/globals'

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
