/**
 * Deadlines of the APIs in tests. A client shares the event loop with its server, so on a busy machine it can miss the
 * five seconds that it has in production to send its headers.
 */
export const LONG_DEADLINES = { readHeaderTimeout: 240_000 } as const
