import { computed, signal } from '@preact/signals'
import type { ReadonlySignal } from '@preact/signals'

const lastResponse = signal(Date.now())
const isLost = signal(false)

/** The time of the peer's last response if it has stopped responding; undefined while it responds. */
export const silentSince: ReadonlySignal<number | undefined> = computed(() =>
  isLost.value ? lastResponse.value : undefined
)

export function onResponse(): void {
  lastResponse.value = Date.now()
  isLost.value = false
}

export function onNoResponse(): void {
  isLost.value = true
}
