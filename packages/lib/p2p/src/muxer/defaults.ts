/** Protocol of the DHT for private networks, the only DHT that cluster peers run (docs/dev/spec/wire.md#14-dht). */
export const DHT_PROTOCOL = '/ipfs/lan/kad/1.0.0'

/** Milliseconds between keep-alive pings on a connection. Two consecutive ones may be missed. */
export const KEEP_ALIVE_INTERVAL = 15_000

/**
 * Bytes that a peer may send on one DHT stream, by its direction. The library accepts messages of 4 MiB, and stores
 * records of that size; cluster peers only look up addresses.
 */
export const MAX_DHT_BYTES = { inbound: 16 * 1024, outbound: 256 * 1024 }
