import { AliasRules, AliasTag, parseCid, PinRequest, Time } from '@ipfs-cluster/api'
import type { Version } from '../../../src/operations/aliases/version.ts'
import { TAKEDOWN } from '../../../src/operations/requests/request-view.ts'

export const DAY = 86_400_000

const CIDS = { a: parseCid('bafkqaalb'), b: parseCid('bafkqaalc'), c: parseCid('bafkqaald') }

/**
 * A version whose ID is its text, and whose run started at its number.
 *
 * @param text - the number, the content, and `?` for a pending, `!` for a failed or `x` for a taken down version, such as `2b?`
 * @param created - Unix milliseconds, or a date
 */
export function version(text: string, created: number | string = DAY, tag: Partial<AliasTag> = {}): Version {
  const [, number = '', content = 'a', state = ''] = /^(\d+)([abc])?([?!x])?$/.exec(text) ?? []
  const readyAt = state === '?' || state === '!' ? Time.ZERO : Time.now()
  return {
    ...PinRequest.zero(),
    id: text,
    cid: CIDS[content as keyof typeof CIDS],
    created: Time.fromDate(new Date(created)),
    failure: { '!': 'failed', x: TAKEDOWN }[state] ?? '',
    alias: { ...AliasTag.zero(), number: Number(number), order: { epoch: 0, started: Number(number) }, readyAt, ...tag }
  }
}

export function versions(texts: string): Version[] {
  return texts.split(' ').flatMap((text) => (text === '' ? [] : version(text)))
}

export function rules(settings: Partial<AliasRules>): AliasRules {
  return { ...AliasRules.zero(), keep: 1, ...settings }
}

export function idsOf(list: readonly Version[]): string {
  return list.map(({ id }) => id).join(' ')
}
