/**
 * @packageDocumentation
 *
 * Types that all parts of IPFS Cluster share: pins, their status, peers, metrics, errors, and the JSON form of each as
 * the Go release v1.1.6 writes it. Depends on multiformats alone, so a browser can load it.
 *
 * @example
 * const pin = pinFromJSON(parseJSON(text))
 * console.log(stringify(pinToJSON(pin), 4))
 */
export * from './add-defaults.ts'
export * from './add.ts'
export * from './auth-secret.ts'
export * from './bounded-cache.ts'
export * from './choose-redundancy.ts'
export { cidBytesToText, cidToText, isCidV0Text } from './cid-text.ts'
export * from './cid.ts'
export * from './content.ts'
export * from './duration.ts'
export * from './encoding/base32.ts'
export { decodeBase58, encodeBase58 } from './encoding/base58.ts'
export * from './erasure.ts'
export * from './errors.ts'
export * from './escape-controls.ts'
export * from './filters.ts'
export * from './framed-stream.ts'
export * from './go-values.ts'
export * from './health.ts'
export * from './health-check.ts'
export * from './id.ts'
export * from './ipfs-path.ts'
export * from './json/index.ts'
export * from './log-line.ts'
export * from './metric.ts'
export * from './import-options.ts'
export * from './multiaddr.ts'
export * from './operator.ts'
export * from './overview.ts'
export * from './peer-id.ts'
export * from './peer.ts'
export * from './pin-changes.ts'
export * from './pin-defaults.ts'
export * from './pin-info.ts'
export * from './pin.ts'
export * from './plain-reason.ts'
export * from './query/index.ts'
export * from './redact.ts'
export * from './safety.ts'
export * from './status.ts'
export * from './time.ts'
export * from './version.ts'
