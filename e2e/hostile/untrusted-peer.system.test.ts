import { SEED } from '@ipfs-cluster/testing/core/hostile/attack'
import { UNTRUSTED_ATTACKS } from '@ipfs-cluster/testing/core/hostile/attacks/index'
import { header, METHODS } from '@ipfs-cluster/testing/core/hostile/attacks/rpc'
import { HostilePeer } from '@ipfs-cluster/testing/core/hostile/hostile-peer'
import { expectNoHarm } from '@ipfs-cluster/testing/core/hostile/no-harm'
import { Victim } from '@ipfs-cluster/testing/core/hostile/victim'
import { until } from '@ipfs-cluster/testing/until'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { RPC_PROTOCOL } from '@ipfs-cluster/gorpc'
import { DELTAS_PROTOCOL } from '@ipfs-cluster/merkle-crdt'

/** Milliseconds; enough for a busy machine. */
const TIMEOUT = 120_000

let both: Victim
let hostile: HostilePeer

beforeAll(async () => {
  both = await Victim.start('honest')
  hostile = await HostilePeer.create(both.target)
})

afterAll(async () => {
  await hostile.stop()
  await both.stop()
})

it.each(UNTRUSTED_ATTACKS)(
  `$name: 200 hostile inputs with seed ${SEED} do no harm`,
  (attack) => expectNoHarm(both, attack),
  TIMEOUT
)

it('does not subscribe to changes of an untrusted peer', async () => {
  await hostile.connection()
  await until('the target has identified it', () => hostile.openedProtocols.length > 0)
  await both.expectServed()
  expect(hostile.openedProtocols).not.toContain(DELTAS_PROTOCOL)
  expect(hostile.subscribers.push([new Uint8Array(1)])).toEqual([])
})

it.each(METHODS.filter(({ policy }) => policy !== 'open'))(
  'an untrusted peer may not call $service $method',
  async ({ service, method }) => {
    const answer = await hostile.request(RPC_PROTOCOL, header(service, method))
    expect(Buffer.from(answer).toString('latin1')).toContain('client does not have permissions to call')
  }
)
