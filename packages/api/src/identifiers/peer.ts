/**
 * A libp2p peer ID in its text form: base58btc of the multihash (`12D3KooW...` for Ed25519, `Qm...` for RSA).
 * JSON documents, map keys and log lines all use this text. The binary form exists only on the wire.
 */
export type PeerId = string

/** A multiaddress in its text form, e.g. `/ip4/127.0.0.1/tcp/9096/p2p/12D3KooW...`. */
export type Multiaddr = string
