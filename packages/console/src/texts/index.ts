import { computed } from '@preact/signals'
import type { ReadonlySignal } from '@preact/signals'
import { de } from './de.ts'
import { en } from './en.ts'
import type { Texts } from './en.ts'
import { language } from './language.ts'
import type { Language } from './language.ts'

const TEXTS: Readonly<Record<Language, Texts>> = { en, de }

/** Texts in the current language. */
export const texts: ReadonlySignal<Texts> = computed(() => TEXTS[language.value])
