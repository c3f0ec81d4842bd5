/**
 * @packageDocumentation
 *
 * Admission control: the one step that every change passes before the peer acts on a user's request. It checks
 * permissions, and writes the audit log.
 *
 * Changes that a peer makes itself, such as repair and expiry, skip this step. So do changes from trusted peers, which
 * were admitted by the peer that received the request.
 */
import type {
  AddParams,
  PeerId,
  PinChanges,
  PinOptions,
  Redundancy,
  Role,
  TokenInfo,
  UserSettings
} from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'

/** The origin of a request. */
export interface Caller {
  /**
   * The API that received the request: `restapi`, `pinsvcapi` or `ipfsproxy`. `library` for calls of the embedding
   * program.
   */
  readonly api: string
  /** Name of the authenticated user. Undefined if the API has no credentials of its own. */
  readonly user?: string | undefined
  /** With the role `user`, the caller works on their own pin requests instead of the pinset. @default 'admin' */
  readonly role?: Role
  /** The token that the caller presented. Undefined for an administrator from service.json. */
  readonly token?: TokenInfo
  /** The ID of the session that an administrator from service.json has started with a password. @default none */
  readonly session?: string
  /** Expiry of the credentials in Unix milliseconds. @default never */
  readonly expiresAt?: number
  /** Network address of the client. @default unknown */
  readonly address?: string | undefined
}

/** A change that a caller requests. Paths are already resolved. An undefined `cid` stands for all pins. */
export type Change =
  /**
   * Creates or replaces a pin. `options` include the options that the pin inherits from another pin. `alias` is set for
   * a version of an alias, and `isAdded` for a root that a user has just uploaded through the IPFS proxy.
   */
  | {
      readonly kind: 'pin'
      readonly cid: CID
      readonly options: PinOptions
      readonly alias?: string
      readonly isAdded?: boolean
    }
  /** Changes options of an existing pin. */
  | { readonly kind: 'change-pin'; readonly cid: CID; readonly changes: PinChanges }
  | { readonly kind: 'unpin' | 'restore'; readonly cid: CID }
  | { readonly kind: 'deny' | 'remove-denial'; readonly cid: CID }
  /** `cid` is a pin that links the lost blocks. A dry run does not count as a change. */
  | { readonly kind: 'accept-loss'; readonly cid: CID }
  /** An add is admitted before the upload, so its CID is not known yet. */
  | { readonly kind: 'add'; readonly params: AddParams }
  | { readonly kind: 'convert'; readonly cid: CID; readonly redundancy: Redundancy }
  | {
      readonly kind: 'recover' | 'measure' | 'verify' | 'repair-shards' | 'empty-trash'
      readonly cid: CID | undefined
    }
  | {
      readonly kind:
        | 'add-peer'
        | 'remove-peer'
        | 'trust-peer'
        | 'tag-peer'
        | 'maintenance'
        | 'cordon'
        | 'drain'
        | 'uncordon'
      readonly peer: PeerId
    }
  | { readonly kind: 'release'; readonly peer: PeerId; readonly cid: CID | undefined }
  | { readonly kind: 'start-rebalance' | 'stop-rebalance' | 'repo-gc' | 'give-up-sync' | 'set-log-levels' }
  | { readonly kind: 'add-user' | 'change-user'; readonly user: string; readonly settings: UserSettings }
  | { readonly kind: 'remove-user' | 'set-public-keys' | 'create-token' | 'create-session'; readonly user: string }
  | { readonly kind: 'revoke-user-tokens'; readonly user: string }
  /** `token` is the ID of the token. */
  | { readonly kind: 'revoke-token'; readonly token: string }
  | { readonly kind: 'add-webhook' | 'invite-peer' | 'upgrade-cluster' }
  /** `webhook` is the ID or the name of the webhook. */
  | { readonly kind: 'remove-webhook' | 'test-webhook'; readonly webhook: string }
  | { readonly kind: 'restore-backup' }
  /** `alias` is the full name. The content of a new version is admitted separately, as a `pin` or an `add`. */
  | {
      readonly kind: 'set-alias' | 'edit-alias' | 'roll-back-alias' | 'change-alias' | 'remove-alias'
      readonly alias: string
    }
  /** Concerns the IPNS name of an alias. The change never includes the IPNS key. */
  | { readonly kind: 'publish-alias' | 'unpublish-alias' | 'export-ipns-key'; readonly alias: string }
  /** `alias` has the form `NAME@VERSION`. */
  | { readonly kind: 'remove-version'; readonly alias: string }
  /** `member` is the user who gains or loses access. */
  | { readonly kind: 'share-alias' | 'unshare-alias'; readonly alias: string; readonly member: string }
  /** `policy` is the name of the policy. */
  | { readonly kind: 'set-policy' | 'remove-policy' | 'set-default-policy'; readonly policy: string }

/** The outcome of a change, or a refused request. */
export interface AuditEvent {
  /** The kind of the change, `query-blocks`, or the name of the refused route. */
  readonly operation: string
  /** A CID, a peer ID, a user name, a token ID, the size of a query, or the path of the request. */
  readonly target?: string | undefined
  /** The requested role and quotas, for `add-user` and `change-user`. */
  readonly settings?: UserSettings
  /** HTTP status of the outcome; 200 for every success. */
  readonly status: number
  readonly error?: string
}

/** Receives each change and each refusal. Must neither throw nor block. */
export type AuditLog = (event: AuditEvent, caller: Caller) => void

/**
 * Decides whether a caller may make a change. To refuse it, throw a ClusterError, usually `ERR_FORBIDDEN`. Any other
 * error refuses it too. One request can cause several calls, and an admitted change can still fail.
 */
export type AdmissionCheck = (change: Change, caller: Caller, options: AbortOptions) => Promise<void> | void
