import { until } from '../../../until.ts'
import type { Attack } from '../attack.ts'
import { field, framed, missingCid, numberField, preview, repeat, text } from '../bytes.ts'
import { sendUntil } from '../send-until.ts'
import { streamAttack } from './streams.ts'

const MESHSUB = '/meshsub/1.1.0'
const PUSH = '/ipfs/id/push/1.0.0'
const STOP = '/libp2p/circuit/relay/0.2.0/stop'

/** An incoming connection through a relay. */
const CONNECT = Buffer.concat([numberField(1, 0n), field(2, field(1, missingCid(1).multihash.bytes))])

const malformed = [
  repeat(field(3, text('/a/protocol')), 600),
  field(3, new Uint8Array(8000)),
  field(3, text('/meshsub/1.1.0\n\u001b[31m')),
  repeat(field(2, Uint8Array.of(4, 127, 0, 0, 1, 6, 0, 80)), 500),
  field(2, new Uint8Array(100).fill(0xff)),
  field(1, new Uint8Array(100)),
  field(6, text('agent\n'.repeat(1000))),
  field(8, new Uint8Array(1000)),
  field(4, new Uint8Array(1000)),
  // Observed address of the target: empty, without a host, without a port.
  field(4, new Uint8Array(0)),
  field(4, Uint8Array.of(6, 0, 80)),
  field(4, Uint8Array.of(4, 127, 0, 0, 1)),
  field(4, Uint8Array.of(4, 127, 0, 0, 1, 6, 0, 0)),
  new Uint8Array(100_000)
]

/** Malformed identify messages. */
export const identifyAttack: Attack = streamAttack({
  name: 'identify',
  verifyDelivery: async (peer) => {
    await peer.connection()
    const streams = (): number => peer.openedProtocols.filter((protocol) => protocol === MESHSUB).length
    await until('the target opens a pubsub stream', () => streams() > 0)
    const before = streams()
    const offerAgain = async (): Promise<void> => {
      await peer.send(PUSH, framed(field(3, text('/another'))), 'closeWrite')
      await peer.send(PUSH, framed(field(3, text(MESHSUB))), 'closeWrite')
    }
    await sendUntil(
      'the target opens another pubsub stream when the protocol is offered again',
      offerAgain,
      () => streams() > before
    )
  },
  protocol: PUSH,
  isFramed: true,
  valid: [Buffer.concat([field(3, text('/meshsub/1.1.0')), field(6, text('agent'))])],
  malformed
})

/** Pings of the wrong size. */
export const pingAttack: Attack = streamAttack({
  name: 'ping',
  verifyDelivery: async (peer) => {
    const ping = crypto.getRandomValues(new Uint8Array(32))
    const answer = await peer.request('/ipfs/ping/1.0.0', ping, ping.length)
    if (!answer.equals(ping)) throw new Error(`unexpected response to a ping: ${preview(answer)}`)
  },
  protocol: '/ipfs/ping/1.0.0',
  isFramed: false,
  valid: [new Uint8Array(32)],
  malformed: [new Uint8Array(31), new Uint8Array(33), new Uint8Array(1_000_000)]
})

export const relayAttack: Attack = streamAttack({
  name: 'relay',
  verifyDelivery: async (peer) => {
    const accepted = framed(Buffer.concat([numberField(1, 1n), numberField(4, 100n)]))
    const answer = await peer.request(STOP, framed(CONNECT), accepted.length)
    if (!answer.equals(accepted)) throw new Error(`unexpected response to a connection: ${preview(answer)}`)
  },
  protocol: STOP,
  isFramed: true,
  valid: [CONNECT],
  malformed
})
