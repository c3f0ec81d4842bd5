import { bytesLeft, ClusterError, readableSize } from '@ipfs-cluster/api'
import type { UserInfo } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { Users } from '../../access/index.ts'
import { SIZES } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import { pinKey } from '../../state/codec/index.ts'
import type { Reservation } from './interface.ts'
import { bytesError, checkPins, checkQuotas, NO_CREDIT, withCredit } from './quotas.ts'
import type { Credit } from './quotas.ts'

export interface ReservationsComponents {
  log: Logger
  records: Pick<Records, 'events' | 'index' | 'getMany'>
  users: Pick<Users, 'get'>
}

interface Upload {
  readonly stored: { readonly bytes: number }
  /** Frees the reservation of the upload at once, and fails the upload at its next block. */
  refuse(reason: ClusterError): void
}

/** A user with uploads in progress on this peer. */
interface Account {
  user: UserInfo
  readonly uploads: Set<Upload>
  /** Bytes that these uploads have sent. */
  reserved: number
  /** True if the records have changed since `user` was read. */
  isStale: boolean
  readonly unsubscribe: () => void
}

/** Counts the bytes of uploads against the quotas before the content has a CID. Other peers do not see these counts. */
export class Reservations {
  readonly #components: ReservationsComponents
  readonly #accounts = new Map<string, Account>()

  constructor(components: ReservationsComponents) {
    this.#components = components
  }

  /**
   * @param maxBytes - limit of this upload alone; 0 for none
   * @param credit - usage that is removed before the upload is pinned, if it does not fit otherwise
   * @throws ClusterError `ERR_QUOTA` if the quota on bytes or pins is used up, `ERR_UNKNOWN_USER`
   */
  async reserve(owner: string, maxBytes: number = 0, credit: Credit = NO_CREDIT): Promise<Reservation> {
    const { records, users } = this.#components
    const user = await users.get(owner)
    checkQuotas(withCredit(user, credit), { isNewRequest: true, isNewContent: true, bytes: 1 })
    const account = this.#accounts.get(owner) ?? this.#open(user)
    account.user = user
    const stored = { bytes: 0, pins: 0 }
    let isKept = false
    let refusal: ClusterError | undefined
    const release = (): void => {
      if (!account.uploads.delete(upload)) return
      account.reserved -= stored.bytes
      if (account.uploads.size > 0) return
      account.unsubscribe()
      this.#accounts.delete(owner)
    }
    const upload: Upload = {
      stored,
      refuse(reason) {
        refusal ??= reason
        release()
      }
    }
    account.uploads.add(upload)
    const grow = (bytes: number): void => {
      if (account.uploads.has(upload) && account.isStale) this.#refresh(account)
      if (refusal === undefined)
        makeRoom({ ...account, user: withCredit(account.user, credit) }, upload, bytes, maxBytes)
      if (refusal !== undefined) throw refusal
      stored.bytes += bytes
      if (account.uploads.has(upload)) account.reserved += bytes
    }
    return {
      grow,
      release,
      countRoots(count) {
        checkPins(withCredit(account.user, credit), count)
        stored.pins = count
      },
      async keep(roots) {
        isKept = !(await records.getMany(SIZES, roots.map(pinKey))).includes(undefined)
      },
      [Symbol.asyncDispose]: async () => {
        if (!isKept) await this.addLeftovers(owner, stored)
        release()
      }
    }
  }

  /** Charges a user for content that is stored without an owner. Never rejects. */
  async addLeftovers(owner: string, leftovers: { bytes: number; pins: number }): Promise<void> {
    const { log, records } = this.#components
    if (leftovers.bytes + leftovers.pins === 0) return
    await records.index
      .addLeftovers(owner, leftovers)
      .catch((err: unknown) => log.debug(`could not charge ${owner} for leftover blocks: ${messageOf(err)}`))
    const account = this.#accounts.get(owner)
    if (account !== undefined) account.isStale = true
  }

  #open(user: UserInfo): Account {
    const unsubscribe = this.#components.records.events.on('change', () => {
      account.isStale = true
    })
    const account: Account = { user, uploads: new Set(), reserved: 0, isStale: false, unsubscribe }
    this.#accounts.set(user.name, account)
    return account
  }

  #refresh(account: Account): void {
    account.isStale = false
    this.#components.users.get(account.user.name).then(
      (user) => {
        account.user = user
      },
      // The request at the end of the upload reports the error.
      () => {}
    )
  }
}

/**
 * Refuses uploads until `upload` can grow by `bytes`. If the uploads exceed the quota only together, all but the
 * largest fail. If they failed one after another, they would leave up to twice the quota behind, and then none could
 * finish.
 *
 * @param maxBytes - limit of the token for this upload; 0 for none
 */
function makeRoom({ user, uploads, reserved }: Account, upload: Upload, bytes: number, maxBytes: number): void {
  const own = upload.stored.bytes + bytes
  if (maxBytes !== 0 && own > maxBytes) {
    const problem = `this token allows ${readableSize(maxBytes)} per upload`
    upload.refuse(new ClusterError('ERR_QUOTA', `quota exceeded: ${problem}. Upload less, or use another token`))
  } else if (own > bytesLeft(user)) {
    upload.refuse(bytesError(user, own, 'the upload needs'))
  } else if (reserved + bytes > bytesLeft(user)) {
    const largest = uploads.values().reduce((a, b) => (b.stored.bytes > a.stored.bytes ? b : a), upload)
    const reason = bytesError(user, reserved + bytes, 'your uploads in progress need')
    for (const each of uploads) if (each !== largest) each.refuse(reason)
  }
}
