import type { TokenInfo } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Logger, Startable } from '@ipfs-cluster/runtime'
import { Ledger, LedgerMap } from '../state/index.ts'
import type { LedgerStore } from '../state/index.ts'

/** Milliseconds for which a token counts as recently used. Long enough for a weekly job. */
const RECENT = 8 * 86_400_000

const MAX_TOKENS = 10_000

/** The name prefix of the tokens that an identity provider has granted. */
export const OIDC_TOKEN_PREFIX = 'oidc '

export interface UsedToken {
  readonly token: TokenInfo
  /** The time of the last use in Unix milliseconds. */
  readonly usedAt: number
}

/** Records which tokens clients present to this peer, so that the `deadlines` check can ignore abandoned ones. */
export class TokenUse implements Startable {
  /** The time of the last use in Unix milliseconds, by token ID. */
  readonly #times: LedgerMap

  constructor(datastore: LedgerStore, log: Logger) {
    this.#times = new LedgerMap({
      ledger: new Ledger(datastore, 'token-use'),
      max: MAX_TOKENS,
      onError: (err) => log.debug(`could not save the use of a token: ${messageOf(err)}`)
    })
  }

  start(): Promise<void> {
    return this.#times.load()
  }

  stop(): Promise<void> {
    return this.#times.save()
  }

  /** Ignores sessions and the tokens of identity providers, which their clients replace by logging in again. */
  record({ id, parent, name }: Pick<TokenInfo, 'id' | 'parent' | 'name'>): void {
    if (parent === '' && !name.startsWith(OIDC_TOKEN_PREFIX)) this.#times.set(id, String(Date.now()))
  }

  /**
   * Lists the recently used tokens, and saves their times.
   *
   * @param find - returns undefined for a token that was revoked or deleted
   */
  async list(find: (id: string) => Promise<TokenInfo | undefined>): Promise<UsedToken[]> {
    const used: UsedToken[] = []
    for (const id of this.#times.keys()) {
      const usedAt = Number(this.#times.get(id))
      const token = Date.now() - usedAt < RECENT ? await find(id) : undefined
      if (token === undefined) this.#times.delete(id)
      else used.push({ token, usedAt })
    }
    void this.#times.save()
    return used
  }
}
