import type { Permission } from '@ipfs-cluster/api'
import { computed } from '@preact/signals'
import type { ReadonlySignal } from '@preact/signals'
import { can } from './api.ts'

/** Screens in the navigation by their route, each with its label and the permission that it requires. */
const SCREENS = {
  overview: ['Overview', 'cluster:read'],
  pins: ['Pins', 'pins:read'],
  add: ['Add', 'pins:write'],
  aliases: ['Aliases', 'aliases:read'],
  trash: ['Trash', 'pins:read'],
  peers: ['Peers', 'cluster:read'],
  policies: ['Policies', 'cluster:read'],
  users: ['Users', 'account:read'],
  logs: ['Logs', 'logs:read'],
  settings: ['Settings', 'identity']
} as const satisfies Record<string, readonly [label: string, Permission]>

export type ScreenName = keyof typeof SCREENS

/**
 * The screens that the caller may open. The first is the start screen: the overview if it is permitted, or else the
 * aliases.
 */
export const permittedScreens: ReadonlySignal<readonly ScreenName[]> = computed(() => {
  const first = can('cluster:read') ? 'overview' : 'aliases'
  return [...new Set([first, ...Object.keys(SCREENS)] as ScreenName[])].filter((name) => can(SCREENS[name][1]))
})

export function screenLabel(name: ScreenName): string {
  return name === 'users' && !can('admin:read') ? 'Tokens' : SCREENS[name][0]
}
