/**
 * @packageDocumentation
 *
 * Types that all parts of IPFS Cluster share: pins, their status, peers, metrics, errors, and the JSON form of each as
 * the Go release v1.1.6 writes it. Depends on multiformats alone, so a browser can load it.
 *
 * @example
 * const pin = Pin.fromJSON(parseJSON(text))
 * console.log(stringify(Pin.toJSON(pin), 4))
 */
export * from './content/add-defaults.ts'
export * from './content/add.ts'
export * from './auth-secret.ts'
export * from './bounded-cache.ts'
export * from './pins/choose-redundancy.ts'
export { cidBytesToText, cidToText, isCidV0Text } from './identifiers/cid-text.ts'
export * from './identifiers/cid.ts'
export * from './content/content.ts'
export * from './duration.ts'
export * from './encoding/base32.ts'
export { decodeBase58, encodeBase58 } from './encoding/base58.ts'
export * from './pins/erasure.ts'
export * from './errors.ts'
export * from './escape-controls.ts'
export * from './events.ts'
export * from './pins/filters.ts'
export * from './framed-stream.ts'
export * from './go-values.ts'
export * from './peers/health.ts'
export * from './peers/health-check.ts'
export * from './peers/id.ts'
export * from './identifiers/ipfs-path.ts'
export * from './json/index.ts'
export * from './peers/log-line.ts'
export * from './peers/metric.ts'
export * from './content/import-options.ts'
export * from './identifiers/multiaddr.ts'
export * from './peers/operator.ts'
export * from './peers/overview.ts'
export * from './identifiers/peer-id.ts'
export * from './identifiers/peer.ts'
export * from './pins/pin-changes.ts'
export * from './pins/pin-defaults.ts'
export * from './pins/pin-info.ts'
export * from './pins/pin.ts'
export * from './plain-reason.ts'
export * from './query/index.ts'
export * from './redact.ts'
export * from './responses.ts'
export * from './pins/safety.ts'
export * from './pins/status.ts'
export * from './time.ts'
export * from './version.ts'
