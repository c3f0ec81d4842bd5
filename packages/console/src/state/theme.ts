import { signal } from '@preact/signals'
import { readPreference, writePreference } from './preferences.ts'

/** The theme: `light`, `dark`, or empty for the system's theme. */
export const theme = signal('')

export function loadTheme(): void {
  show(readPreference('theme'))
}

export function chooseTheme(choice: string): void {
  writePreference('theme', choice)
  show(choice)
}

function show(choice: string): void {
  theme.value = choice
  document.documentElement.dataset['theme'] = choice
}
