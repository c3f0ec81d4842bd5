import type { JSX } from 'preact'
import { Card, Heading } from '../../components/layout.tsx'
import { can } from '../../state/api.ts'
import { notify } from '../../state/notices.ts'
import { readPreference, writePreference } from '../../state/preferences.ts'
import { areShortcutsOn, switchShortcuts } from '../../state/shortcuts.ts'
import { chooseTheme, theme } from '../../state/theme.ts'
import { Webhooks } from '../admin/webhooks.tsx'
import { PeerSettings } from './peer-settings.tsx'

const THEMES = { '': 'System', light: 'Light', dark: 'Dark' }

/** Settings of this page, the webhooks, and the settings of the peer, which are changed in its configuration. */
export function SettingsScreen(): JSX.Element {
  return (
    <>
      <Heading title="Settings" />
      <Card title="Console">
        <form class="row" onSubmit={(event) => event.preventDefault()}>
          <label>
            Theme
            <select value={theme.value} onChange={({ currentTarget }) => chooseTheme(currentTarget.value)}>
              {Object.entries(THEMES).map(([value, name]) => (
                <option key={value} value={value}>
                  {name}
                </option>
              ))}
            </select>
          </label>
          <label>
            Gateway for links
            <input
              type="url"
              placeholder="https://gateway.example.org"
              defaultValue={readPreference('gateway')}
              pattern="https?://.+"
              onChange={({ currentTarget }) => saveGateway(currentTarget)}
            />
          </label>
          <label class="choice">
            <input
              type="checkbox"
              checked={areShortcutsOn.value}
              onChange={({ currentTarget }) => switchShortcuts(currentTarget.checked)}
            />
            Keyboard shortcuts
          </label>
        </form>
      </Card>
      {can('admin:read') && (
        <>
          <Webhooks />
          <PeerSettings />
        </>
      )}
    </>
  )
}

function saveGateway({ value, validity }: HTMLInputElement): void {
  if (validity.valid) writePreference('gateway', value.trim())
  else notify('“Gateway for links” was not saved. Enter a URL that starts with https:// or http://.', true)
}
