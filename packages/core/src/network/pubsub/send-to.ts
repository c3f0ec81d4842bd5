/** Sends to chosen neighbors, for which gossipsub has no method. It neither caches nor advertises such a message. */
import { randomBytes } from 'node:crypto'
import type { PeerId } from '@ipfs-cluster/api'
import { publicKeyToProtobuf } from '@libp2p/crypto/keys'
import { RPC } from '@libp2p/gossipsub/message'
import type { PrivateKey } from '@libp2p/interface'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import type { ValidatingGossipSub } from './gossip-options.ts'

/** Precedes the signed bytes (https://github.com/libp2p/specs/blob/master/pubsub/README.md#message-signing). */
const SIGNATURE_PREFIX = Buffer.from('libp2p-pubsub:')

export async function signedMessage(privateKey: PrivateKey, topic: string, data: Uint8Array): Promise<RPC.Message> {
  const message = { from: peerIdFromPrivateKey(privateKey).toMultihash().bytes, data, seqno: randomBytes(8), topic }
  const signature = await privateKey.sign(Buffer.concat([SIGNATURE_PREFIX, RPC.Message.encode(message)]))
  // An Ed25519 peer ID contains its public key.
  return {
    ...message,
    signature,
    ...(privateKey.type !== 'Ed25519' && { key: publicKeyToProtobuf(privateKey.publicKey) })
  }
}

export function sendTo(gossip: ValidatingGossipSub, peers: Iterable<PeerId>, rpc: Partial<RPC>): void {
  const encoded = RPC.encode(rpc)
  for (const peer of peers) {
    try {
      gossip.streamsOutbound.get(peer)?.push(encoded)
    } catch {
      // The stream is closing. Gossipsub drops its own messages in that case too.
    }
  }
}
