/**
 * @packageDocumentation
 *
 * The configuration of a peer: service.json, identity.json, the environment, and the lock on their directory.
 *
 * Every option is declared once, in `sections/`: key, kind, default, validation, documentation. Parser, formatter,
 * environment variables, reference pages and types are derived from that. The files are compatible with the Go release
 * v1.1.6, key for key.
 *
 * @example
 * const directory = peerDirectory('/home/me/.ipfs-cluster')
 * await using _lock = await lockDirectory(directory, 'ipfs-cluster-service')
 * const { config, identity } = await loadPeerConfig(directory, process.env)
 * console.log(identity.id, config.cluster.listenMultiaddress)
 */
export { withAdministrator } from './administrator.ts'
export { describeSection } from './schema/describe.ts'
export { withIpv6 } from './dual-stack.ts'
export { ConfigError, withFile } from './errors.ts'
export { fileFailure, makeDirectory, readPeerstore, writeFileAtomic } from './files.ts'
export { defaultDirectory, homeDirectory, peerDirectory } from './directory.ts'
export {
  createIdentity,
  formatIdentity,
  identityFromJson,
  loadIdentity,
  overrideIdentity,
  parseIdentity,
  saveIdentity
} from './identity.ts'
export { COMPONENTS } from './layout.ts'
export { fetchConfiguration, loadPeerConfig, NO_SECRET } from './load.ts'
export { lockDirectory, lockHolder } from './lock.ts'
export { environmentNotices } from './env-notices.ts'
export { noticesOf } from './notices.ts'
export { settingsOf } from './origins.ts'
export { requireOwnPaths, resetForeignPaths } from './own-paths.ts'
export { withLeveldb } from './replace-datastore.ts'
export { createAuthSecret, decodeSecret, encodeSecret } from './secret.ts'
export {
  applyEnvironment,
  consensusOf,
  datastoreOf,
  defaultServiceConfig,
  displayServiceConfig,
  formatServiceConfig,
  formatSource,
  parseServiceConfig
} from './service-config.ts'
export { checkFormat, raiseFormat } from './format.ts'
export { loadFacts, saveFacts, withTrustedPeers } from './facts.ts'
export { defaultAccess } from './sections/access.ts'
export { sharedConfig } from './shared.ts'
export type { OptionDoc } from './schema/describe.ts'
export type { Environment } from './env.ts'
export type { PeerDirectory } from './directory.ts'
export type { Identity } from './identity.ts'
export type { Component, ServiceConfig } from './layout.ts'
export type { PeerConfig } from './load.ts'
export type { DirectoryLock } from './lock.ts'
export type { ConfigOrigin, Setting } from './origins.ts'
export type { ServiceConfigInit } from './service-config.ts'
export type { AccessConfig } from './sections/access.ts'
export type { OidcIssuerConfig, OidcRuleConfig } from './sections/oidc.ts'
export type { IpfsNodeConfig } from './sections/ipfs-node.ts'
export type { PluginConfig } from './sections/plugin.ts'
export type { RaftConfig } from './sections/raft.ts'
export type { LimitsConfig } from './sections/limits.ts'
export { IPFS_NODE_PROFILES, MIN_NODE_RATE } from './sections/ipfs-node.ts'
export { parseSecretJSON } from './redact.ts'
export type { TracingConfig } from './sections/observations.ts'
