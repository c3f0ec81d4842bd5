import type { ComponentChildren, JSX } from 'preact'

export type Tone = 'good' | 'busy' | 'warn' | 'bad' | 'unknown'

/** Shapes beside the colours, for people who do not see these apart. */
const SHAPES: Readonly<Record<Tone, string>> = { good: '●', busy: '◐', warn: '▲', bad: '■', unknown: '○' }

/** A state in a word, with a shape and a colour. */
export function State({ tone, children }: { tone: Tone; children: ComponentChildren }): JSX.Element {
  return (
    <span class={`state ${tone}`}>
      <span aria-hidden="true">{SHAPES[tone]}</span> {children}
    </span>
  )
}
