import { LIMITS, POLICY_NAME, WEBHOOK_EVENTS } from '@ipfs-cluster/api'
import type { Webhook } from '@ipfs-cluster/api'

/** Returns the reason why a webhook is invalid. It never quotes the URL, which can contain credentials. */
export function findWebhookError({ id, name, url, events, secret }: Webhook): string | undefined {
  if (!/^https?:\/\/[^\s\p{Cc}]+$/iu.test(url) || !URL.canParse(url) || url.length > LIMITS.webhookUrl)
    return `url: use an http:// or https:// URL of up to ${LIMITS.webhookUrl} characters`
  if (name !== '' && !POLICY_NAME.test(name))
    return 'name: use up to 63 lowercase letters, digits and characters of "._-", and start with a letter or a digit'
  if (events.length === 0 || !new Set(events).isSubsetOf(new Set(WEBHOOK_EVENTS)))
    return `events: use one or more of ${WEBHOOK_EVENTS.join(', ')}`
  return /^[0-9a-f]{16}$/.test(id) && /^whsec_[A-Za-z0-9+/]{43}=$/.test(secret) ? undefined : 'malformed ID or secret'
}
