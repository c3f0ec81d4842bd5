import type { JSX } from 'preact'
import { PeerSettings } from './peer-settings.tsx'
import { areShortcutsOn, switchShortcuts } from '../state/shortcuts.ts'
import { chooseTheme, theme } from '../state/theme.ts'
import { chooseLanguage } from '../state/language.ts'
import { can } from '../state/api.ts'
import { texts } from '../texts/index.ts'
import { language, LANGUAGES } from '../texts/language.ts'

/** Settings of this page, and those of the peer, which are changed in its configuration. */
export function SettingsScreen(): JSX.Element {
  const t = texts.value
  return (
    <>
      <h1>{t.screens.settings}</h1>
      <section>
        <h2>{t.settings.console}</h2>
        <form class="row">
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
          <label class="choice">
            <input
              type="checkbox"
              checked={areShortcutsOn.value}
              onChange={({ currentTarget }) => switchShortcuts(currentTarget.checked)}
            />
            {t.settings.shortcuts}
          </label>
        </form>
      </section>
      {can('admin:read') && <PeerSettings />}
    </>
  )
}
