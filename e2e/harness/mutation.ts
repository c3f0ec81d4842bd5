import { readFileSync } from 'node:fs'

/** A replacement of text in a source file, whose path is relative to `packages`. */
export type Mutation = Record<'file' | 'from' | 'to', string>

export function urlOf({ file }: Mutation): URL {
  return new URL(`../../packages/${file}`, import.meta.url)
}

/** @throws Error unless the text occurs exactly once */
export function mutatedSource(mutation: Mutation): string {
  const { file, from, to } = mutation
  const pieces = readFileSync(urlOf(mutation), 'utf8').split(from)
  if (pieces.length === 2) return pieces.join(to)
  throw new Error(`expected "${from}" once in ${file}, but found it ${pieces.length - 1} times: update the mutation`)
}

/** Returns the URL of a module that applies a mutation in memory, for `node --import`. */
export function hookOf({ file, from, to }: Mutation): string {
  return new URL(`programs/mutate.ts?${new URLSearchParams({ file, from, to }).toString()}`, import.meta.url).href
}
