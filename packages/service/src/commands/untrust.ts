import { parsePeerId } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { arg, ExitError } from '@ipfs-cluster/cli-kit'
import { loadPeerConfig, loadRevokedPeers, saveRevokedPeers, trustLess } from '@ipfs-cluster/config'
import type { PeerConfig } from '@ipfs-cluster/config'
import { during } from '@ipfs-cluster/daemon'
import { messageOf } from '@ipfs-cluster/runtime'
import { ServiceCommand } from '../command.ts'
import { editConfig, lockTrust } from '../edit-config.ts'

export class Untrust extends ServiceCommand {
  static override summary = 'Revokes the trust of this peer in other peers'
  static override usage = '<peer ID>...'
  static override args = { peer: arg({ required: true, description: 'ID of a peer' }) }
  static override description = `
Adds peers to the file revoked_peers in the peer directory, and removes them from
consensus.crdt.trusted_peers. A running peer applies the change without a restart.
"trust" undoes it.

This peer refuses the changes and calls of a revoked peer, even if trusted_peers
is "*", or comes from the environment or a remote configuration. With Raft, a
revoked peer cannot vote, lead or join.

Run the command on every peer: changes still spread through peers that trust their
author. A revoked peer keeps the cluster secret. If trusted_peers is "*", and with
Raft, it can return with a new identity until you replace the secret.
`

  async run(): Promise<void> {
    const { argv } = this.input(Untrust)
    const peers = await during('reading the peers to revoke', () => readPeers(argv))
    const loaded = await during('loading configurations', () => loadPeerConfig(this.directory, this.context.env))
    if (peers.includes(loaded.identity.id)) {
      throw new ExitError(`error : ${loaded.identity.id} is this peer. Run "untrust" on the other peers instead`)
    }
    await using _lock = await during('waiting for other changes of trust', () => lockTrust(this.directory))
    const before = await during('reading the revoked peers', () => loadRevokedPeers(this.directory))
    if (peers.every((peer) => before.includes(peer))) {
      this.#print(`${this.directory.revoked} lists them already`)
    } else {
      const all = [...new Set([...before, ...peers])]
      await during('saving the revoked peers', () => saveRevokedPeers(this.directory, all))
      this.#print(`changed ${this.directory.revoked}; a running peer applies this at once`)
    }
    await this.#removeFromTrusted(peers)
    this.#print(nextSteps(loaded))
  }

  /** For the Go release, which ignores the revoked peers. A failure is no error: service.json may be read-only. */
  async #removeFromTrusted(peers: readonly PeerId[]): Promise<void> {
    const { service } = this.directory
    try {
      if (await editConfig(service, (text) => trustLess(text, peers, service))) this.#print(`changed ${service}`)
    } catch (err) {
      this.#print(`warning: the peers are revoked, but trusted_peers still lists them: ${messageOf(err)}`)
    }
  }

  #print(text: string): void {
    this.context.stderr.write(`${text}\n`)
  }
}

function readPeers(words: readonly string[]): PeerId[] {
  if (words.length === 0) throw new ExitError('error : name the peers to revoke by their IDs')
  return words.map(parsePeerId)
}

function nextSteps({ config: { consensus } }: PeerConfig): string {
  const repeat = 'Next: run this command on every other peer'
  const secret = 'replace the cluster secret, with which a revoked peer can return under a new identity'
  if (consensus.raft !== undefined) return `${repeat}, run "ipfs-cluster-ctl peers rm" for each member, and ${secret}`
  return consensus.crdt?.trustedPeers === '*' ? `${repeat}, and ${secret}` : repeat
}
