/** Parts of log lines that depend on the program. */
export interface LogTexts {
  /**
   * Plural noun for the entries of the set. Also the prefix of the worker names.
   *
   * @default 'entries'
   */
  readonly entries: string
  /**
   * Instructions for recovering entries that no other replica stores, as the end of a sentence.
   *
   * @default 'restore a backup'
   */
  readonly restore: string
  /**
   * Advice for the operator, as a sentence, while changes are missing that no connected peer stores.
   *
   * @default ''
   */
  readonly unavailable: string
  /**
   * Warning for the moment from which the store lacks old blocks.
   *
   * @default ''
   */
  readonly pruned: string
}

export const DEFAULT_TEXTS: LogTexts = { entries: 'entries', restore: 'restore a backup', unavailable: '', pruned: '' }
