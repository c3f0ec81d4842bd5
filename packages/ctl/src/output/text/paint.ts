import { isAnsiTerminal } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'

/** Styles for text on a terminal. */
export interface Paint {
  good(text: string): string
  bad(text: string): string
  busy(text: string): string
  strong(text: string): string
}

/** Name of a style. */
export type Tone = keyof Paint

const colored =
  (code: number) =>
  (text: string): string =>
    `\u001b[${code}m${text}\u001b[0m`
const COLORS: Paint = { good: colored(32), bad: colored(31), busy: colored(33), strong: colored(1) }

const same = (text: string): string => text
export const PLAIN: Paint = { good: same, bad: same, busy: same, strong: same }

/** Colors, if the output is a terminal and the user wants them (https://no-color.org). */
export function paintFor({ stdout, env }: Io): Paint {
  return (env.NO_COLOR ?? '') === '' && isAnsiTerminal(stdout) ? COLORS : PLAIN
}

/** Applies an optional style. */
export function painted(text: string, tone: Tone | undefined, paint: Paint): string {
  return typeof tone === 'string' ? paint[tone](text) : text
}
