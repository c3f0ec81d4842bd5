import type { Attack } from '../attack.ts'
import { responsesAttack } from './answers.ts'
import { bitswapAttack } from './bitswap.ts'
import { deltaBlocksAttack } from './delta-blocks.ts'
import { deltasAttack } from './deltas.ts'
import { identifyAttack, pingAttack, relayAttack } from './identify.ts'
import { kadAttack } from './kad.ts'
import { meshAttack, pubsubAttack } from './pubsub.ts'
import { persistentRpcAttack, rpcAttack } from './rpc.ts'
import { muxerAttack, portAttack } from './transport.ts'

/** Attacks of untrusted peers, with and without the cluster secret. */
export const UNTRUSTED_ATTACKS: readonly Attack[] = [
  portAttack,
  muxerAttack,
  rpcAttack,
  persistentRpcAttack,
  bitswapAttack,
  deltasAttack,
  kadAttack,
  identifyAttack,
  pingAttack,
  relayAttack
]

/** Attacks of trusted peers. */
export const TRUSTED_ATTACKS: readonly Attack[] = [pubsubAttack, meshAttack, responsesAttack, deltaBlocksAttack]
