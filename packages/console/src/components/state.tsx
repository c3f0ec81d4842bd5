import type { ComponentChildren, JSX } from 'preact'

export type Tone = 'good' | 'busy' | 'warn' | 'bad' | 'unknown'

/** A shape for each color, for people who cannot distinguish the colors. */
const SHAPES: Readonly<Record<Tone, string>> = { good: '●', busy: '◐', warn: '▲', bad: '■', unknown: '○' }

/** Shows a state as a word, with a shape and a color. */
export function State({ tone, children }: { tone: Tone; children: ComponentChildren }): JSX.Element {
  return (
    <span class={`state ${tone}`}>
      <span aria-hidden="true">{SHAPES[tone]}</span> {children}
    </span>
  )
}
