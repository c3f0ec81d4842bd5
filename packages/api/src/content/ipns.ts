import { absentable, boolean, parsed, text, unsigned } from '../json/codec.ts'
import { cid, time } from '../json/kinds.ts'
import { field, optional, storedStruct, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'
import { RunOrder } from './alias.ts'

/** The key with which to publish an alias. */
export interface IpnsSettings extends Infer<typeof IpnsSettings> {}
export const IpnsSettings = struct('IpnsSettings', {
  /** An Ed25519 key: a file of `ipfs key export`, in Base64. The default is the previous key of the alias, or a new one. */
  key: optional('key', absentable(text))
})

/** The private key of an IPNS name. */
export interface IpnsKey extends Infer<typeof IpnsKey> {}
export const IpnsKey = struct('IpnsKey', {
  /** The name without `/ipns/`. */
  name: field('name', text),
  /** A file for `ipfs key import`, in Base64. */
  key: field('key', text)
})

/** The private key of an IPNS name, with what another publisher needs to continue. */
export interface ExportedIpnsKey extends Infer<typeof ExportedIpnsKey> {}
export const ExportedIpnsKey = struct('ExportedIpnsKey', {
  ...IpnsKey.fields,
  /** A sequence number that replaces the last record of the cluster, as text because it has 64 bits. */
  nextSequence: field('next_sequence', text),
  /** CID in that record. Omitted if the cluster has signed none. */
  cid: optional('cid', absentable(cid))
})

/** The record that gives an IPNS key to an alias. */
export interface StoredIpnsKey extends Infer<typeof StoredIpnsKey> {}
export const StoredIpnsKey = storedStruct('StoredIpnsKey', {
  ...IpnsKey.fields,
  /** Full name of the alias. */
  alias: field('alias', text),
  /** Time of the last request to publish the alias. */
  since: field('since', time),
  /** True if the owner has stopped publishing. */
  isCanceled: optional('canceled', boolean),
  /** Time when the alias was moved to the trash. */
  removedAt: optional('removed_at', time)
})

/** A signed IPNS record, with the version for which it stands and the state of its publication. */
export interface SignedName extends Infer<typeof SignedName> {}
export const SignedName = storedStruct('SignedName', {
  /** The name without `/ipns/`. */
  name: field('name', text),
  /** Full name of the alias. */
  alias: field('alias', text),
  /** Sequence number, as text because it has 64 bits. */
  sequence: field('sequence', parsed('a number', 0n, String, BigInt)),
  /** CID of the version. */
  cid: field('cid', cid),
  /** Place of the version in its history. */
  order: field('order', RunOrder),
  /** Time of the change that has caused this sequence number, in Unix milliseconds. */
  changedAt: field('changed_at', unsigned),
  /** The IPNS record, in Base64. */
  record: field('record', text),
  /** Time of the signature. */
  signedAt: field('signed_at', time),
  /** Expiry of the IPNS record. */
  expires: field('expires', time),
  /** Expiry of the last published record with this sequence number. Omitted if there is none. */
  publishedUntil: optional('published_until', time),
  /** True if that record was not sent to any network. */
  isLocal: optional('local', boolean),
  /** True once the network has accepted the sequence number. It then never rises for this change. */
  isFinal: optional('final', boolean),
  /** Reason why the publication has failed. */
  error: optional('error', text)
})
