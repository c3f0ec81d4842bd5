import { ClusterError, parseJSON, WebhookDeliveries } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { defineService, serve, unary } from '@ipfs-cluster/gorpc'
import type { RpcClient, ServedService } from '@ipfs-cluster/gorpc'
import { msgpack } from '../../state/codec/index.ts'
import { BATCH_SIZE } from './defaults.ts'
import type { WebhookPeer } from './interface.ts'

const { list, text } = msgpack
const LIMITS = { maxReplyBytes: 64 * 1024 }

const SERVICE = defineService('Webhooks', {
  /** The argument is the ID of the webhook, followed by the IDs of the messages. */
  LookUp: unary(list(text), list(text), 'trusted', LIMITS),
  /** The reply is JSON. */
  Deliveries: unary(text, text, 'trusted', LIMITS)
})

/** Serves the state of the outboxes to trusted peers. */
export function webhookService(local: WebhookPeer): ServedService {
  return serve(SERVICE, {
    LookUp: ([webhook = '', ...ids], { signal }) => local.lookUp(webhook, ids.slice(0, BATCH_SIZE), { signal }),
    Deliveries: async (webhook, { signal }) => WebhookDeliveries.toText(await local.deliveries(webhook, { signal }))
  })
}

/** @param rpc - a client of the extension protocol */
export function remoteWebhookPeer(rpc: RpcClient | undefined, peer: PeerId): WebhookPeer {
  if (rpc === undefined) throw new ClusterError('ERR_PEER_UNREACHABLE', 'this peer has no connections')
  return {
    lookUp: (webhook, ids, options) => rpc.call(peer, SERVICE.LookUp, [webhook, ...ids], options),
    deliveries: async (webhook, options) => ({
      ...WebhookDeliveries.fromJSON(parseJSON(await rpc.call(peer, SERVICE.Deliveries, webhook, options))),
      peer
    })
  }
}
