import { ClusterError } from '@ipfs-cluster/api'
import type { UserInfo } from '@ipfs-cluster/api'
import type { Users } from '../../access/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import type { Reservation } from './interface.ts'
import { bytesError, bytesLeft, checkQuotas } from './quotas.ts'

/** A user with uploads in progress on this peer. */
interface Account {
  user: UserInfo
  uploads: number
  /** Bytes that these uploads have sent. */
  reserved: number
  /** True if the records have changed since `user` was read. */
  isStale: boolean
  readonly unsubscribe: () => void
}

/** Counts the bytes of uploads against the quotas before the content has a CID. Other peers do not see these counts. */
export class Reservations {
  readonly #records: Pick<Records, 'events'>
  readonly #users: Pick<Users, 'get'>
  readonly #accounts = new Map<string, Account>()

  constructor(records: Pick<Records, 'events'>, users: Pick<Users, 'get'>) {
    this.#records = records
    this.#users = users
  }

  /**
   * @param maxBytes - limit of this upload alone; 0 for none
   * @throws ClusterError `ERR_QUOTA` if the quota on bytes or pins is used up, `ERR_UNKNOWN_USER`
   */
  async reserve(owner: string, maxBytes: number = 0): Promise<Reservation> {
    const user = await this.#users.get(owner)
    checkQuotas(user, { isNewRequest: true, isNewContent: true, bytes: 1 })
    const account = this.#accounts.get(owner) ?? this.#open(user)
    account.user = user
    account.uploads++
    let own = 0
    let isOpen = true
    let refusal: ClusterError | undefined
    const release = (): void => {
      if (!isOpen) return
      isOpen = false
      account.reserved -= own
      if (--account.uploads > 0) return
      account.unsubscribe()
      this.#accounts.delete(owner)
    }
    const grow = (bytes: number): void => {
      if (isOpen) {
        own += bytes
        account.reserved += bytes
        if (account.isStale) this.#refresh(account)
        refusal = refusalOf(account, own, maxBytes)
      }
      if (refusal === undefined) return
      // Otherwise, all parallel uploads would fail while this one is being aborted.
      release()
      throw refusal
    }
    return { grow, [Symbol.dispose]: release }
  }

  #open(user: UserInfo): Account {
    const unsubscribe = this.#records.events.on('change', () => void (account.isStale = true))
    const account: Account = { user, uploads: 0, reserved: 0, isStale: false, unsubscribe }
    this.#accounts.set(user.name, account)
    return account
  }

  #refresh(account: Account): void {
    account.isStale = false
    this.#users.get(account.user.name).then(
      (user) => void (account.user = user),
      // The request at the end of the upload reports the error.
      () => {}
    )
  }
}

/** @param own - bytes of one upload, whose token allows `maxBytes` */
function refusalOf({ user, reserved }: Account, own: number, maxBytes: number): ClusterError | undefined {
  if (maxBytes !== 0 && own > maxBytes) {
    return new ClusterError(
      'ERR_QUOTA',
      `quota exceeded: this token allows ${maxBytes} bytes per upload. Upload less, or use another token`
    )
  }
  if (reserved <= bytesLeft(user)) return undefined
  return bytesError(user, reserved, reserved === own ? 'the upload needs' : 'your uploads in progress need')
}
