import { setTimeout as sleep } from 'node:timers/promises'
import { collect, OTHER_PEER as FOLLOWER, PEER, testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { MemoryNetwork } from '@ipfs-cluster/testing/p2p/memory-streams'
import { afterEach, describe, expect, it } from '@jest/globals'
import { emptyPin, Time } from '@ipfs-cluster/api'
import type { Id, PinInfo } from '@ipfs-cluster/api'
import { EXTENSION_PROTOCOL, RPC_PROTOCOL, rpcClient } from '@ipfs-cluster/gorpc'
import type { RpcClient } from '@ipfs-cluster/gorpc'
import { MAX_UNTRUSTED_REPLY } from '../../src/members/defaults.ts'
import { EXTENSIONS } from '../../src/members/rpc/extensions.ts'
import { encodeListing } from '../../src/members/rpc/listing-messages.ts'
import type { Member } from '../../src/members/member.ts'
import { RemoteMember } from '../../src/members/rpc/remote-member.ts'
import { StreamBackoff, UntrustedMember } from '../../src/members/untrusted-member.ts'
import { msgpack, pinKey } from '../../src/state/codec/index.ts'
import { detailedEntry, infoOf } from '../../src/tracker/index.ts'
import { pinInfo } from '../../src/tracker/status.ts'
import { responseHeaderMsgpack } from '../../../lib/gorpc/src/header.ts'

const { encodeMsgpack, pinInfoMsgpack } = msgpack
const CID = testCid(1)
const SUCCESS = encodeMsgpack(responseHeaderMsgpack, responseHeaderMsgpack.zero())
const LONG = 'x'.repeat(50_000)

/** A status that names the caller in place of its sender. */
const FORGED: PinInfo = {
  ...pinInfo(
    { ...emptyPin(CID), name: 'forged' },
    { peerId: PEER, peername: LONG, ipfsPeerId: '', ipfsPeerAddresses: [] },
    'pin_error'
  ),
  timestamp: Time.now(),
  error: LONG
}

/** Every request to another peer, and true for those with a stream of replies. */
const REQUESTS: Record<
  Exclude<keyof Member, 'logs' | 'editAlias' | 'receiveBlocks' | 'stored'>,
  [call: (member: Member) => Promise<unknown>, isStream?: true]
> = {
  id: [(member) => member.id()],
  peers: [(member) => collect(member.peers()), true],
  status: [(member) => member.status(CID)],
  statusAll: [(member) => collect(member.statusAll(0)), true],
  list: [(member) => collect(member.list(0)), true],
  recover: [(member) => member.recover(CID)],
  recoverAll: [(member) => collect(member.recoverAll()), true],
  holdings: [(member) => member.holdings()],
  release: [(member) => member.release(CID)],
  repoGc: [(member) => collect(member.repoGc())],
  repoStat: [(member) => member.repoStat()],
  report: [(member) => member.report()],
  swarmPeers: [(member) => member.swarmPeers()],
  getBlock: [(member) => member.getBlock(CID)],
  verify: [(member) => member.verify(CID)],
  repairShard: [(member) => member.repairShard(CID)],
  damagedShards: [(member) => member.damagedShards()],
  putBlocks: [(member) => member.putBlocks([{ cid: CID, data: new Uint8Array(1 << 20) }]), true]
}

type Response = () => AsyncIterable<Uint8Array> | Iterable<Uint8Array>

let cutOff: string[] = []

afterEach(() => {
  cutOff = []
})

/** An untrusted member that sends these bytes in response to any request. */
async function responding(response: Response, { timeout = 600_000, isGo = false } = {}): Promise<Member> {
  const network = new MemoryNetwork()
  for (const protocol of [RPC_PROTOCOL, EXTENSION_PROTOCOL]) {
    await network.of(FOLLOWER).handle(protocol, (stream) => {
      const send = async (): Promise<void> => {
        for await (const bytes of response()) await stream.write(bytes)
        await stream.closeWrite()
      }
      send().catch(() => {})
    })
  }
  const client = (protocol: string, maxReplyBytes: number): RpcClient =>
    rpcClient({ protocol, maxReplyBytes, maxStreamBytes: async () => 500_000 })({
      peerId: PEER,
      network: network.of(PEER)
    })
  const extensions = { rpc: client(EXTENSION_PROTOCOL, MAX_UNTRUSTED_REPLY.batch), offeredBy: async () => !isGo }
  const member = new RemoteMember(client(RPC_PROTOCOL, MAX_UNTRUSTED_REPLY.single), FOLLOWER, extensions)
  return new UntrustedMember(
    { member, pinCount: async () => 10, onCutOff: (reason) => cutOff.push(reason), backoff: new StreamBackoff() },
    { timeout, taskTimeout: timeout, timePerPin: 0, extraItems: 100 }
  )
}

const reply =
  <T>(codec: msgpack.MsgpackCodec<T>, value: T): Response =>
  () => [SUCCESS, encodeMsgpack(codec, value)]

/** More replies than any limit, without content, which every struct accepts. */
function emptyReplies(pause?: number): Response {
  return async function* () {
    for (let n = 0; n < 10_000; n++) {
      yield* [SUCCESS, Uint8Array.of(0x80)]
      if (pause !== undefined) await sleep(pause)
    }
  }
}

describe.each(Object.entries(REQUESTS))('%s', (_, [call, isStream]) => {
  const expectCutOff = async (member: Promise<Member>, error: object): Promise<void> => {
    await expect(call(await member)).rejects.toMatchObject(error)
    expect(cutOff).toHaveLength(1)
  }

  it('ends if the member is silent', async () => {
    async function* silent(): AsyncGenerator<Uint8Array> {
      yield await new Promise<never>(() => {})
    }
    await expectCutOff(responding(silent, { timeout: 10 }), { name: 'TimeoutError' })
  })

  it('ends if the member is slow', async () => {
    async function* trickle(): AsyncGenerator<Uint8Array> {
      yield* [SUCCESS, Uint8Array.of(0xc5, 0xff, 0xff)]
      for (;;) yield await sleep(1, new Uint8Array(1))
    }
    await expectCutOff(responding(trickle, { timeout: 10 }), { name: 'TimeoutError' })
  })

  it('ends if a reply is endless', async () => {
    function* endless(): Generator<Uint8Array> {
      yield* [SUCCESS, Uint8Array.of(0xc6, 0x01, 0, 0, 0)]
      for (;;) yield new Uint8Array(65_536)
    }
    await expectCutOff(responding(endless), { code: 'ERR_BAD_ENCODING' })
  })

  if (isStream) {
    it('ends if the replies are endless', () => expectCutOff(responding(emptyReplies()), { code: 'ERR_BAD_ENCODING' }))
  }
})

it('gives a slow stream no more time for each reply', async () => {
  const member = await responding(emptyReplies(5), { timeout: 20 })
  await expect(collect(member.statusAll(0))).rejects.toMatchObject({ name: 'TimeoutError' })
})

it('ends a stream of large replies at its byte budget', async () => {
  const replies = Array.from({ length: 20 }, () => [SUCCESS, encodeMsgpack(pinInfoMsgpack, FORGED)]).flat()
  await expect(collect((await responding(() => replies)).statusAll(0))).rejects.toThrow('more than 500000 bytes')
})

it('skips the streams of a member that was cut off twice in a row', async () => {
  const member = await responding(emptyReplies())
  for (const message of ['the peer sent more than', 'the peer sent more than', 'skipped']) {
    await expect(collect(member.statusAll(0))).rejects.toThrow(message)
  }
  await expect(member.repoStat()).resolves.toBeDefined()
})

describe('a member that lies', () => {
  const bounded = { peer: FOLLOWER, name: '', peername: 'x'.repeat(256), error: 'x'.repeat(1024) }

  it.each(['status', 'recover', 'statusAll', 'recoverAll'] as const)('only describes itself in %s', async (name) => {
    const result = await REQUESTS[name][0](await responding(reply(pinInfoMsgpack, FORGED)))
    expect([result].flat()).toMatchObject([bounded])
  })

  it('cannot answer with the status of another CID', async () => {
    const member = await responding(reply(pinInfoMsgpack, FORGED))
    await expect(member.status(testCid(2))).rejects.toThrow('a different CID')
  })

  it.each([false, true])('cannot list the status of another peer, as a Go peer: %s', async (isGo) => {
    async function* pins(): AsyncGenerator<ReturnType<typeof detailedEntry>[]> {
      yield [detailedEntry(pinKey(CID), FORGED)]
    }
    const [message] = await collect(encodeListing(pins(), true))
    const response = isGo ? reply(pinInfoMsgpack, FORGED) : reply(EXTENSIONS.PinTracker.Select.reply, message!)
    const member = await responding(response, { isGo })
    for (const options of [{}, { keys: [pinKey(CID)] }]) {
      expect((await collect(member.list(0, options))).flat().map((pin) => infoOf(pin).peer)).toEqual([FOLLOWER])
    }
  })

  it('cannot use the ID of another peer', async () => {
    const id: Id = { ...msgpack.idMsgpack.zero(), id: PEER, peername: LONG }
    expect(await (await responding(reply(msgpack.idMsgpack, id))).id()).toMatchObject({
      id: FOLLOWER,
      peername: bounded.peername
    })
    const gc = { peer: PEER, peername: '', keys: [], error: '' }
    expect(await collect((await responding(reply(msgpack.repoGcMsgpack, gc))).repoGc())).toMatchObject([
      { peer: FOLLOWER }
    ])
  })

  it('cannot report other members as stalled', async () => {
    const member = await responding(reply(EXTENSIONS.Cluster.Report.reply, { stalled: [PEER] }))
    expect(await member.report()).not.toHaveProperty('stalled')
  })
})

it('does not request the log of an untrusted member', async () => {
  await expect((await responding(() => [])).logs()).rejects.toThrow('cannot read the log of an untrusted peer')
})
