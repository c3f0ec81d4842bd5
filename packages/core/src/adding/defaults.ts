// Times are in milliseconds.

/** Untrusted peers that receive the blocks of an add beside a trusted one. The others fetch them over IPFS. */
export const MAX_UNTRUSTED_SINKS = 8

/** Time until a conversion fails because a peer has not pinned its child pin. */
export const CONVERSION_TIMEOUT = 10 * 60_000

/** Time between two checks of the child pins of a conversion. */
export const CONVERSION_CHECK_INTERVAL = 500
