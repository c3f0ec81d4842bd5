/**
 * Key in the metadata of a pin that a user has allocated to untrusted peers only. The value lists them, separated by
 * spaces. The pinset does not store `user_allocations`, and the peer that has to release a replica may be another one.
 */
export const CHOSEN_PEERS_KEY = 'untrusted-allocations'

/** Metadata that has a meaning for peers, and that the role `user` cannot set. */
export const RESERVED_METADATA: readonly string[] = ['requested', 'pending', 'removing', 'own-shards']
