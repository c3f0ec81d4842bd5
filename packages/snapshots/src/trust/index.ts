/**
 * Decides who can decrypt a new version, and which versions a reader accepts
 * (docs/concepts/security.md#encrypted-snapshots). Pure.
 *
 * Both functions group their inputs by origin:
 *
 * - `typed` comes from the user, in this command.
 * - `recorded` was saved on this machine, from earlier input of the other kinds.
 * - `authenticated` comes from an index that a key of the user has written.
 * - `reported` comes from the peer, which may have forged it.
 */
export { chooseRecipients, isKey, usersToLookUp } from './recipients.ts'
export type { RecipientInputs } from './recipients.ts'
export { NO_RECORD, RECIPIENT_STATES, splitAliasName, withIndex, withStates } from './record.ts'
export type { RecipientState, TrustRecord } from './record.ts'
export { acceptVersion, canOverride, DOUBTS, evidenceOf } from './versions.ts'
export type { Doubt, Verdict, VersionInputs } from './versions.ts'
