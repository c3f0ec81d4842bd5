import { POLICY_NAME } from '@ipfs-cluster/api'
import { arg, ExitError } from '@ipfs-cluster/cli-kit'

export const webhookArg = arg({ required: true, description: 'ID or name of the webhook' })

/** @throws ExitError for anything other than an ID or a name, so that a URL or a secret stays out of the access log */
export function readWebhook(webhook = ''): string {
  if (POLICY_NAME.test(webhook)) return webhook
  throw new ExitError('error : specify an ID or a name from "webhook ls"')
}
