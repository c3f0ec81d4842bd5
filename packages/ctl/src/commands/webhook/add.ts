import { escapeControls, WEBHOOK_EVENTS } from '@ipfs-cluster/api'
import { arg, ExitError, string } from '@ipfs-cluster/cli-kit'
import { readChoice } from '../../arguments/access.ts'
import { CtlCommand } from '../../command.ts'
import { addedWebhookPrinter } from '../../output/webhook.ts'

export class WebhookAddCommand extends CtlCommand {
  static override summary = 'Add a webhook (experimental)'
  static override description = `
Adds a webhook and prints its signing secret. Save the secret, because it is
shown only once. The cluster sends these events to the URL as POST requests,
signed according to the Standard Webhooks specification:

  - pin:complete: a new pin has its minimum number of replicas
  - pin:failed: errors keep a new pin from reaching that minimum
  - alias:changed: an alias has a new version, or was removed
  - check:changed: a health check changed its state

Failed deliveries are retried for a day.
`
  static override args = { url: arg({ required: true, description: 'HTTP or HTTPS URL of the receiver' }) }
  static override flags = {
    name: string({ char: 'n', summary: 'name to use instead of the ID in other commands' }),
    events: string({ form: 'list', summary: 'comma-separated event types to send. If omitted, all types are sent' })
  }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(WebhookAddCommand)
    const { url = '' } = args
    if (url === '') throw new ExitError('error : specify the URL of the receiver')
    const events = given.has('events')
      ? flags.events.split(',').map((type) => readChoice('event type', type.trim(), WEBHOOK_EVENTS))
      : undefined
    return this.ask(async ({ webhooks }, output) => {
      const added = await webhooks.add({ url, name: flags.name, events })
      output.print(addedWebhookPrinter, added)
      this.context.stderr.write(
        `Added the webhook ${escapeControls(added.id)}. Save its secret: it is shown only once.\n`
      )
    })
  }
}
