import { parsePeerId } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { arg, ExitError } from '@ipfs-cluster/cli-kit'
import { loadPeerConfig, loadRevokedPeers, saveRevokedPeers, trustLess } from '@ipfs-cluster/config'
import type { PeerConfig } from '@ipfs-cluster/config'
import { during } from '@ipfs-cluster/daemon'
import { messageOf } from '@ipfs-cluster/runtime'
import { ServiceCommand } from '../command.ts'
import { editConfig, lockConfig } from '../edit-config.ts'

export class Untrust extends ServiceCommand {
  static override summary = "Revokes this peer's trust in other peers"
  static override usage = '<peer ID>...'
  static override strict = false
  static override args = { peer: arg({ required: true, description: 'ID of a peer' }) }
  static override description = `
Adds the given peers to the revoked_peers file in the peer directory, and
removes them from consensus.crdt.trusted_peers. A running peer applies the
change without a restart. To undo the change, run "trust".

This peer rejects pinset changes and requests from a revoked peer, regardless
of the trusted_peers setting. With Raft, a revoked peer cannot vote, become
the leader, or join the cluster.

Run this command on every remaining peer. Otherwise, the revoked peer's
changes can spread through a peer that still trusts it.

A revoked peer still has the cluster secret. If you use Raft, or if
trusted_peers is "*", replace the secret so that the peer cannot rejoin with
a new identity.
`

  async run(): Promise<void> {
    const { argv } = this.input(Untrust)
    const peers = await during('reading the peers to revoke', () => readPeers(argv))
    const loaded = await during('loading configurations', () => loadPeerConfig(this.directory, this.context.env))
    if (peers.includes(loaded.identity.id)) {
      throw new ExitError(`error : ${loaded.identity.id} is this peer. Run "untrust" on the other peers instead`)
    }
    await using _lock = await during('waiting for another configuration change', () => lockConfig(this.directory))
    const before = await during('reading the revoked peers', () => loadRevokedPeers(this.directory))
    if (peers.every((peer) => before.includes(peer))) {
      this.#print(`${this.directory.revoked} already lists these peers`)
    } else {
      const all = [...new Set([...before, ...peers])]
      await during('saving the revoked peers', () => saveRevokedPeers(this.directory, all))
      this.#print(`updated ${this.directory.revoked}. A running peer applies the change without a restart`)
    }
    await this.#removeFromTrusted(peers)
    this.#print(nextSteps(loaded))
  }

  /** For the Go release, which ignores the revoked peers. A failure is no error: service.json may be read-only. */
  async #removeFromTrusted(peers: readonly PeerId[]): Promise<void> {
    const { service } = this.directory
    try {
      if (await editConfig(service, (text) => trustLess(text, peers, service))) this.#print(`updated ${service}`)
    } catch (err) {
      this.#print(`warning: the peers are revoked, but trusted_peers still lists them: ${messageOf(err)}`)
    }
  }

  #print(text: string): void {
    this.context.stderr.write(`${text}\n`)
  }
}

function readPeers(words: readonly string[]): PeerId[] {
  if (words.length === 0) throw new ExitError('error : no peers specified. Pass the IDs of the peers to revoke')
  return words.map(parsePeerId)
}

function nextSteps({ config: { consensus } }: PeerConfig): string {
  const repeat = 'Next: run this command on every other peer'
  const secret = 'replace the cluster secret so that a revoked peer cannot rejoin with a new identity'
  if (consensus.raft !== undefined)
    return `${repeat}, run "ipfs-cluster-ctl peers rm" for each revoked member, and ${secret}`
  return consensus.crdt?.trustedPeers === '*' ? `${repeat}, and ${secret}` : repeat
}
