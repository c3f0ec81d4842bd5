import { language, LANGUAGES } from '../texts/language.ts'
import type { Language } from '../texts/language.ts'
import { readPreference, writePreference } from './preferences.ts'

/** Sets the language that the user chose before, or that of the browser. */
export function loadLanguage(): void {
  const wanted = [readPreference('language'), ...navigator.languages.map((tag) => tag.slice(0, 2))]
  setLanguage(wanted.find(isLanguage) ?? 'en')
}

export function chooseLanguage(tag: string): void {
  if (!isLanguage(tag)) return
  writePreference('language', tag)
  setLanguage(tag)
}

function setLanguage(tag: Language): void {
  language.value = tag
  document.documentElement.lang = tag
}

function isLanguage(tag: string): tag is Language {
  return Object.hasOwn(LANGUAGES, tag)
}
