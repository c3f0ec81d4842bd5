import type { JSX } from 'preact'
import { Card, Heading } from '../../components/layout.tsx'
import { can } from '../../state/api.ts'
import { chooseLanguage } from '../../state/language.ts'
import { readPreference, writePreference } from '../../state/preferences.ts'
import { areShortcutsOn, switchShortcuts } from '../../state/shortcuts.ts'
import { chooseTheme, theme } from '../../state/theme.ts'
import { texts } from '../../texts/index.ts'
import { language, LANGUAGES } from '../../texts/language.ts'
import { PeerSettings } from './peer-settings.tsx'

/** Settings of this page, and those of the peer, which are changed in its configuration. */
export function SettingsScreen(): JSX.Element {
  const t = texts.value
  return (
    <>
      <Heading title={t.screens.settings} />
      <Card title={t.settings.console}>
        <form class="row" onSubmit={(event) => event.preventDefault()}>
          <label>
            {t.settings.language}
            <select value={language.value} onChange={({ currentTarget }) => chooseLanguage(currentTarget.value)}>
              {Object.entries(LANGUAGES).map(([tag, name]) => (
                <option key={tag} value={tag} lang={tag}>
                  {name}
                </option>
              ))}
            </select>
          </label>
          <label>
            {t.settings.theme}
            <select value={theme.value} onChange={({ currentTarget }) => chooseTheme(currentTarget.value)}>
              {Object.entries(t.settings.themes).map(([value, name]) => (
                <option key={value} value={value}>
                  {name}
                </option>
              ))}
            </select>
          </label>
          <label>
            {t.settings.gateway}
            <input
              type="url"
              placeholder="https://gateway.example.org"
              defaultValue={readPreference('gateway')}
              onChange={({ currentTarget }) => writePreference('gateway', currentTarget.value.trim())}
            />
          </label>
          <label class="choice">
            <input
              type="checkbox"
              checked={areShortcutsOn.value}
              onChange={({ currentTarget }) => switchShortcuts(currentTarget.checked)}
            />
            {t.settings.shortcuts}
          </label>
        </form>
      </Card>
      {can('admin:read') && <PeerSettings />}
    </>
  )
}
