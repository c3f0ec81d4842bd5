import { generateKeyPair, privateKeyFromProtobuf, privateKeyToProtobuf, publicKeyToProtobuf } from '@libp2p/crypto/keys'
import type { PrivateKey } from '@libp2p/interface'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { StartError } from '../errors.ts'
import type { NodeConfig } from './config.ts'

export interface Identity {
  peerId: string
  privateKey: PrivateKey
  /** Base64 of the protobuf of the public key, as in responses of the RPC API. */
  publicKey: string
}

/** Generates a key pair. */
export async function newIdentity(): Promise<NodeConfig['Identity']> {
  const key = await generateKeyPair('Ed25519')
  return {
    PeerID: peerIdFromPrivateKey(key).toString(),
    PrivKey: Buffer.from(privateKeyToProtobuf(key)).toString('base64')
  }
}

/** @throws StartError if the private key is malformed, or does not match the peer ID */
export function loadIdentity({ PeerID, PrivKey }: NodeConfig['Identity']): Identity {
  const privateKey = readKey(PrivKey)
  const peerId = peerIdFromPrivateKey(privateKey).toString()
  if (PeerID !== peerId) {
    throw new StartError(
      `Identity.PrivKey belongs to ${peerId}, but Identity.PeerID is ${PeerID}: correct the config file`
    )
  }
  return { peerId, privateKey, publicKey: Buffer.from(publicKeyToProtobuf(privateKey.publicKey)).toString('base64') }
}

function readKey(text: string): PrivateKey {
  try {
    return privateKeyFromProtobuf(Buffer.from(text, 'base64'))
  } catch (err) {
    throw new StartError('Identity.PrivKey in the config is not a private key: restore it from a backup', {
      cause: err
    })
  }
}
