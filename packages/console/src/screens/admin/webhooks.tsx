import { WEBHOOK_EVENTS } from '@ipfs-cluster/api'
import type { WebhookInfo } from '@ipfs-cluster/api'
import { WebhookIcon } from 'lucide-preact'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { DialogButton, SecretDialog } from '../../components/dialog.tsx'
import { Checkbox, Field } from '../../components/fields.tsx'
import { Heading, Notes } from '../../components/layout.tsx'
import { ListCard } from '../../components/list-card.tsx'
import { State } from '../../components/state.tsx'
import type { Tone } from '../../components/state.tsx'
import { formText } from '../../logic/form-text.ts'
import { can, client } from '../../state/api.ts'
import { perform } from '../../state/notices.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { formatCount } from '../../texts/format.ts'
import { texts } from '../../texts/index.ts'

const TONES: Readonly<Record<string, Tone>> = { ok: 'good', failing: 'bad', dropped: 'warn' }

/** Webhooks with the state of their deliveries. */
export function WebhooksScreen(): JSX.Element {
  const t = texts.value
  const loaded = useLoaded((signal) => client.value.webhooks.list({ signal }), [client.value])
  const [secret, setSecret] = useState<string>()
  const create = async (form: FormData): Promise<void> => {
    const events = WEBHOOK_EVENTS.filter((type) => form.has(type))
    if (events.length === 0) throw new Error(t.webhooks.noEvents)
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
      <Heading title={t.screens.webhooks} lead={t.webhooks.lead}>
        {secret !== undefined ? (
          <SecretDialog title={t.webhooks.secret} secret={secret} onClose={() => setSecret(undefined)} />
        ) : (
          can('admin:write') && (
            <DialogButton
              label={t.webhooks.add}
              title={t.webhooks.add}
              action={t.create}
              isMain
              done={t.webhooks.added}
              onSubmit={create}
            >
              <Field label="URL" name="url" type="url" placeholder="https://example.org/hook" isRequired />
              <Field label={t.pins.name} name="name" />
              <fieldset>
                <legend>{t.webhooks.events}</legend>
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
        empty={t.webhooks.none}
        command="webhook ls"
        keyOf={({ id }) => id}
        columns={[
          [
            t.pins.name,
            ({ id, name, url, events }) => (
              <>
                {name || id}
                <Notes lines={[url, events.join(', ')]} />
              </>
            ),
            'name'
          ],
          [
            t.peers.state,
            ({ state, deliveries }) => (
              <>
                <State tone={TONES[state] ?? 'unknown'}>{t.webhooks.states[state] ?? state}</State>
                <Notes lines={deliveries.map(({ error }) => error)} />
              </>
            )
          ],
          [t.webhooks.delivered, (webhook) => total(webhook, 'delivered'), 'number'],
          [t.webhooks.pending, (webhook) => total(webhook, 'pending'), 'number'],
          [t.webhooks.dropped, (webhook) => total(webhook, 'dropped'), 'number']
        ]}
        actions={can('admin:write') && ((webhook) => <WebhookActions webhook={webhook} />)}
      />
    </>
  )
}

function WebhookActions({ webhook: { id, name } }: { webhook: WebhookInfo }): JSX.Element {
  const t = texts.value
  const test = async (): Promise<void> => {
    const { delivered, error } = await client.value.webhooks.test(id)
    if (!delivered) throw new Error(t.webhooks.testFailed(error))
  }
  return (
    <>
      <button
        type="button"
        aria-label={`${t.webhooks.test} ${name || id}`}
        onClick={() => void perform(test, t.webhooks.tested)}
      >
        {t.webhooks.test}
      </button>
      <DialogButton
        label={t.remove}
        subject={name || id}
        title={t.removeNamed(name || id)}
        isDangerous
        done={t.webhooks.removed}
        onSubmit={() => client.value.webhooks.remove(id)}
      >
        <p>{t.webhooks.removeMeaning}</p>
      </DialogButton>
    </>
  )
}
