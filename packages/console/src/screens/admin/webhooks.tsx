import { WEBHOOK_EVENTS } from '@ipfs-cluster/api'
import type { WebhookInfo } from '@ipfs-cluster/api'
import { WebhookIcon } from 'lucide-preact'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ActionButton } from '../../components/action-button.tsx'
import { SilentPeers } from '../../components/contact.tsx'
import { DialogButton, SecretDialog } from '../../components/dialog.tsx'
import { Checkbox, Field } from '../../components/fields.tsx'
import { Heading, Notes } from '../../components/layout.tsx'
import { removal } from '../../components/lists/bulk-bar.tsx'
import { ListCard } from '../../components/lists/list-card.tsx'
import { State } from '../../components/state.tsx'
import type { Tone } from '../../components/state.tsx'
import { formText } from '../../logic/form-text.ts'
import { counted, formatCount } from '../../logic/format.ts'
import { newestFirst } from '../../logic/newest-first.ts'
import { can, client } from '../../state/api.ts'
import { useSilentPeers } from '../../state/names.ts'
import { notify } from '../../state/notices.ts'
import { useLoaded } from '../../state/use-loaded.ts'

const TONES: Readonly<Record<string, Tone>> = { ok: 'good', failing: 'bad', dropped: 'warn' }

const REMOVE = removal<WebhookInfo>(
  'Remove',
  'Their pending events are discarded.',
  ({ id }) => client.value.webhooks.remove(id),
  (count) => `${counted(count, 'webhook')} removed.`
)

/** Webhooks with the state of their deliveries. */
export function Webhooks(): JSX.Element {
  const loaded = useLoaded(
    async (signal) => newestFirst(await client.value.webhooks.list({ signal }), ({ created }) => created),
    [client.value]
  )
  const silent = useSilentPeers()
  const [secret, setSecret] = useState<string>()
  const create = async (form: FormData): Promise<void> => {
    const events = WEBHOOK_EVENTS.filter((type) => form.has(type))
    if (events.length === 0) throw new Error('Select at least one event.')
    const created = await client.value.webhooks.add({
      url: formText(form, 'url').trim(),
      name: formText(form, 'name').trim() || undefined,
      events
    })
    setSecret(created.secret)
  }
  const total = ({ deliveries }: WebhookInfo, name: 'delivered' | 'pending' | 'dropped'): string =>
    formatCount(deliveries.reduce((sum, each) => sum + each[name], 0))
  return (
    <>
      <Heading
        isSection
        title="Webhooks"
        lead="Webhooks send signed events to your own services. They are experimental."
      >
        {secret !== undefined ? (
          <SecretDialog title="Signing secret" secret={secret} onClose={() => setSecret(undefined)} />
        ) : (
          can('admin:write') && (
            <DialogButton
              label="Add webhook"
              title="Add webhook"
              action="Create"
              isMain
              done="Webhook added."
              onSubmit={create}
            >
              <Field label="URL" name="url" type="url" placeholder="https://example.org/hook" isRequired />
              <Field label="Name" name="name" />
              <fieldset>
                <legend>Events</legend>
                {WEBHOOK_EVENTS.map((type) => (
                  <Checkbox key={type} label={type} name={type} isChecked />
                ))}
              </fieldset>
            </DialogButton>
          )
        )}
      </Heading>
      <ListCard
        of={loaded}
        icon={WebhookIcon}
        empty="There are no webhooks. Add one to be notified when a pin completes or a health check fails."
        name="webhooks"
        textOf={({ id, name, url }) => [id, name, url].join(' ')}
        bulk={can('admin:write') && { noun: ['webhook'], labelOf: ({ id, name }) => name || id, actions: [REMOVE] }}
        keyOf={({ id }) => id}
        columns={[
          [
            'Name',
            ({ id, name, url, events }) => (
              <>
                {name || id}
                <Notes lines={[url, events.join(', ')]} />
              </>
            ),
            'name'
          ],
          [
            'State',
            ({ state, deliveries }) => (
              <>
                <State tone={TONES[state] ?? 'unknown'}>{state === 'dropped' ? 'dropped events' : state}</State>
                <Notes lines={deliveries.map(({ error }) => error)} />
              </>
            )
          ],
          ['Delivered', (webhook) => total(webhook, 'delivered'), 'number'],
          ['Pending', (webhook) => total(webhook, 'pending'), 'number'],
          ['Dropped', (webhook) => total(webhook, 'dropped'), 'number']
        ]}
        actions={can('admin:write') && ((webhook) => <WebhookActions webhook={webhook} />)}
      >
        <SilentPeers peers={loaded.value?.length ? silent : []} lack="deliveries" />
      </ListCard>
    </>
  )
}

function WebhookActions({ webhook: { id, name } }: { webhook: WebhookInfo }): JSX.Element {
  const test = async (): Promise<void> => {
    notify('Sending a test event. A receiver that does not respond takes up to 15 seconds.')
    const { delivered, error } = await client.value.webhooks.test(id)
    if (!delivered) throw new Error(`The test event was not delivered: ${error}`)
  }
  return (
    <>
      <ActionButton label="Send test" subject={name || id} action={test} done="The receiver accepted the test event." />
      <DialogButton
        label="Remove"
        subject={name || id}
        title={`Remove ${name || id}?`}
        isDangerous
        done="Webhook removed."
        onSubmit={() => client.value.webhooks.remove(id)}
      >
        <p>Its pending events are discarded.</p>
      </DialogButton>
    </>
  )
}
