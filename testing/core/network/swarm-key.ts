/**
 * Encodes the cluster secret as a pre-shared key for libp2p: the three lines of a `swarm.key` file. The 32 bytes are
 * used as they are.
 */
export function swarmKey(secret: Uint8Array): Uint8Array {
  return new TextEncoder().encode(`/key/swarm/psk/1.0.0/\n/base16/\n${Buffer.from(secret).toString('hex')}`)
}
