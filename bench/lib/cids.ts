import { rawCid } from '../../e2e/harness/cids.ts'

/**
 * Texts of that many CIDs, the same for the same label. They are copied, since multiformats joins them of single characters,
 * which takes 2 KB for each: collecting that heap would take a core from the peer.
 */
export function* cidTexts(label: string, count: number): Generator<string> {
  for (let i = 0; i < count; i++) yield Buffer.from(rawCid(`${label}-${i}`).toString()).toString()
}
