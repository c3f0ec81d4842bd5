import type { Gate } from '../../access/admission/gate.ts'
import { creatorFor } from '../../access/creations.ts'
import type { ClusterWebhooks } from '../../controllers/webhooks/index.ts'
import type { UseCases } from '../use-cases.ts'

/** The webhooks as one caller sees them. */
export function webhooksView({ webhooks }: UseCases, { caller, authorize, call }: Gate): ClusterWebhooks {
  return {
    async list(options) {
      authorize('admin:read', 'webhooks')
      return webhooks.list(options)
    },
    add: (settings, options) =>
      call(
        { kind: 'add-webhook' },
        options,
        () => webhooks.add(settings, creatorFor(caller)),
        ({ id }) => id
      ),
    remove: (webhook, options) => call({ kind: 'remove-webhook', webhook }, options, () => webhooks.remove(webhook)),
    test: (webhook, options) => call({ kind: 'test-webhook', webhook }, options, () => webhooks.test(webhook, options))
  }
}
