import {
  ClusterError,
  creatorsOf,
  quote,
  ROLES,
  Time,
  unknownFieldsOf,
  unknownRestrictionsOf,
  withUnknownFields
} from '@ipfs-cluster/api'
import type { Creator, User, UserInfo, UserSettings } from '@ipfs-cluster/api'
import type { Change } from '@ipfs-cluster/merkle-crdt'
import { KeyedQueue } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import {
  ASSIGNED_ROLES,
  POLICIES,
  PUBLIC_KEYS,
  REMOVED_USERS,
  REVOKED_CREATORS,
  USER_NAME,
  USERS
} from '../consensus/records/index.ts'
import type { Records } from '../consensus/records/index.ts'
import { unknownPolicy } from '../allocation/policies/index.ts'

/** Without a limit on requests in progress, the unavailable CIDs of one user would fill the pin queue of every peer. */
const DEFAULTS = { role: 'user', maxBytes: 0, maxPins: 100_000, maxInProgress: 100 } as const

const MAX_PUBLIC_KEYS = 16

/** The form of an age recipient. Post-quantum recipients have about 2,000 characters. */
const PUBLIC_KEY = /^age1[a-z0-9]{58,2500}$/

/** The users of the cluster. Does not check permissions. */
export class Users {
  readonly #records: Records
  readonly #reservedNames: ReadonlySet<string>
  readonly #changes = new KeyedQueue<string>()

  /** @param reservedNames - the administrators in service.json */
  constructor(records: Records, reservedNames: readonly string[] = []) {
    this.#records = records
    this.#reservedNames = new Set(reservedNames.map((name) => name.toLowerCase()))
  }

  /** Returns undefined if the user does not exist, or was removed. */
  async find(name: string): Promise<User | undefined> {
    return (await this.findAccount(name))?.user
  }

  /** Like {@link find}. `unknown` names the restrictions and roles of a newer version, with which the user must get no access. */
  async findAccount(name: string): Promise<{ user: User; unknown: string[] } | undefined> {
    const [user, assigned, isRemoved] = await Promise.all([
      this.#records.get(USERS, name),
      this.#records.get(ASSIGNED_ROLES, name),
      this.#records.has(REMOVED_USERS, name)
    ])
    if (isRemoved || user === undefined) return undefined
    const { role } = assigned ?? user
    const unknown = [
      ...unknownRestrictionsOf(user),
      ...unknownRestrictionsOf(assigned),
      ...(ROLES.includes(role) ? [] : [role])
    ]
    return { user: { ...user, role }, unknown }
  }

  /** @throws ClusterError `ERR_UNKNOWN_USER` if the user does not exist */
  async get(name: string): Promise<UserInfo> {
    const user = await this.find(name)
    if (user === undefined) throw unknownUser(name)
    return this.#withUsage(user)
  }

  async *list(options: AbortOptions = {}): AsyncGenerator<UserInfo> {
    for await (const batch of this.#records.list(USERS, options)) {
      for (const [name] of batch) {
        const user = await this.find(name)
        if (user !== undefined) yield this.#withUsage(user)
      }
    }
  }

  /** @throws ClusterError `ERR_BAD_REQUEST` if the name is invalid, reserved or in use */
  add(name: string, settings: UserSettings, creator: Creator = {}): Promise<UserInfo> {
    return this.#changes.run(name, async () => {
      const problem = await this.#nameProblem(name)
      if (problem !== undefined)
        throw new ClusterError('ERR_BAD_REQUEST', `cannot add the user ${quote(name)}: ${problem}`)
      // A truncated backup can leave a role without its user, so any assigned role of this name is deleted.
      return this.#put({ name, ...DEFAULTS, ...creator, created: Time.now().truncate() }, settings, [
        ASSIGNED_ROLES.delete(name)
      ])
    })
  }

  /** @throws ClusterError `ERR_UNKNOWN_USER` if the user does not exist */
  change(name: string, settings: UserSettings, creator: Creator = {}): Promise<UserInfo> {
    return this.#changes.run(name, async () => {
      const { role } = settings
      const unknown = unknownFieldsOf(await this.#records.get(ASSIGNED_ROLES, name))
      return this.#put(
        await this.get(name),
        settings,
        role === undefined ? [] : [ASSIGNED_ROLES.put(name, withUnknownFields({ role, ...creator }, unknown))]
      )
    })
  }

  /** @throws ClusterError `ERR_UNKNOWN_USER` if the user has never existed */
  async remove(name: string): Promise<void> {
    if (!(await this.#records.has(USERS, name))) throw unknownUser(name)
    await this.#records.change([REMOVED_USERS.put(name, { at: Time.now() }), PUBLIC_KEYS.delete(name)])
  }

  /** True for the name of an administrator in the service.json of this peer. */
  isReserved(name: string): boolean {
    return this.#reservedNames.has(name)
  }

  async publicKeys(name: string): Promise<string[]> {
    await this.get(name)
    const stored = await this.#records.get(PUBLIC_KEYS, name)
    // A revocation cannot delete keys that were set concurrently on another peer, so their creators are checked here.
    for (const creator of creatorsOf(stored ?? {})) if (await this.#records.has(REVOKED_CREATORS, creator)) return []
    return stored?.keys ?? []
  }

  async setPublicKeys(name: string, keys: readonly string[], creator: Creator = {}): Promise<void> {
    await this.get(name)
    // The message does not repeat the key, because it can be a private key that was sent by mistake.
    if (keys.length > MAX_PUBLIC_KEYS || !keys.every((key) => PUBLIC_KEY.test(key))) {
      throw new ClusterError(
        'ERR_BAD_REQUEST',
        `invalid public keys: send up to ${MAX_PUBLIC_KEYS} keys that start with "age1"`
      )
    }
    const unknown = unknownFieldsOf(await this.#records.get(PUBLIC_KEYS, name))
    const stored = withUnknownFields({ keys: [...new Set(keys)], ...creator }, unknown)
    await this.#records.change([PUBLIC_KEYS.put(name, stored)])
  }

  async #nameProblem(name: string): Promise<string | undefined> {
    if (!USER_NAME.test(name)) {
      return 'use up to 64 lowercase letters, digits and characters of "._@+-", and start with a letter or a digit'
    }
    if (this.#reservedNames.has(name)) return 'an administrator in service.json has this name. Choose another name'
    if (await this.#records.has(REMOVED_USERS, name))
      return 'the name of a removed user stays reserved. Choose another name'
    return (await this.#records.has(USERS, name)) ? 'the user already exists' : undefined
  }

  async #put(user: User, settings: UserSettings, related: readonly Change[]): Promise<UserInfo> {
    const {
      role = user.role,
      maxBytes = user.maxBytes,
      maxPins = user.maxPins,
      maxInProgress = user.maxInProgress,
      policy = user.policy,
      allowedPolicies = user.allowedPolicies,
      encrypt = user.encrypt
    } = settings
    for (const name of new Set([settings.policy || [], settings.allowedPolicies ?? []].flat()))
      if ((await this.#records.get(POLICIES, name))?.removed !== false) throw unknownPolicy(name)
    const policies = { policy: policy || undefined, allowedPolicies: allowedPolicies && [...new Set(allowedPolicies)] }
    const changed = { ...user, role, maxBytes, maxPins, maxInProgress, ...policies, encrypt: encrypt || undefined }
    await this.#records.change([...related, USERS.put(user.name, changed)])
    return this.#withUsage(changed)
  }

  async #withUsage(user: User): Promise<UserInfo> {
    return { ...user, usage: await this.#records.index.usage(user.name) }
  }
}

function unknownUser(name: string): ClusterError {
  return new ClusterError('ERR_UNKNOWN_USER', `the user ${quote(name)} does not exist`)
}
