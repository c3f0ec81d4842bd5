import { parsePeerId } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { arg, ExitError } from '@ipfs-cluster/cli-kit'
import { loadPeerConfig, loadRevokedPeers, saveRevokedPeers, settingsOf, trustMore } from '@ipfs-cluster/config'
import type { PeerConfig } from '@ipfs-cluster/config'
import { during } from '@ipfs-cluster/daemon'
import { ServiceCommand } from '../command.ts'
import { editConfig, lockConfig } from '../edit-config.ts'

/** The argument that stands for every peer. */
const ALL = 'all'

export class Trust extends ServiceCommand {
  static override summary = "Adds peers to this peer's trusted peers"
  static override usage = '<peer ID>...|all'
  static override strict = false
  static override args = { peer: arg({ required: true, description: 'ID of a peer, or "all"' }) }
  static override description = `
Adds the given peers to consensus.crdt.trusted_peers in service.json. Pass
"all" to trust every peer that has the cluster secret. A running peer applies
the change without a restart.

To undo "untrust", pass the ID of the revoked peer. Passing "all" does not
restore revoked peers.

A peer accepts pinset changes and status requests only from peers that it
trusts. Trust is one-way, so configure it on each peer. Run "doctor" to see
which peers do not trust each other.
`

  async run(): Promise<void> {
    const { argv } = this.input(Trust)
    const peers = await during('reading the peers to trust', () => readPeers(argv))
    const { service } = this.directory
    // Do not edit a file that the daemon would refuse.
    const loaded = await during('loading configurations', () => loadPeerConfig(this.directory, this.context.env))
    await using _lock = await during('waiting for another configuration change', () => lockConfig(this.directory))
    const revoked = await during('reading the revoked peers', () => loadRevokedPeers(this.directory))
    const kept = revoked.filter((peer) => peers === '*' || !peers.includes(peer))
    const isRestoring = kept.length < revoked.length
    const hasOwnList = loaded.source === undefined && loaded.config.consensus.crdt !== undefined
    // Without a list of its own, ending a revocation is all that can be done; otherwise `trustMore` explains why.
    const isListed =
      (hasOwnList || !isRestoring) &&
      (await during('changing trusted_peers', () => editConfig(service, (text) => trustMore(text, peers, service))))
    if (isRestoring) await during('saving the revoked peers', () => saveRevokedPeers(this.directory, kept))
    const changed = [...(isListed ? [service] : []), ...(isRestoring ? [this.directory.revoked] : [])]
    if (changed.length > 0)
      this.#print(`updated ${changed.join(' and ')}. A running peer applies the change without a restart`)
    else
      this.#print(
        `${loaded.document.name} already trusts ${peers === '*' ? 'all' : 'these'} peers; nothing was changed`
      )
    if (peers === '*' && kept.length > 0)
      this.#print(`these peers remain revoked until you trust them by ID: ${kept.join(' ')}`)
    this.#warnOfOverride(loaded)
  }

  #warnOfOverride({ config, document }: PeerConfig): void {
    const setting = [...settingsOf(config, { document, env: this.context.env })].find(
      ({ key }) => key === 'consensus.crdt.trusted_peers'
    )
    if (setting?.origin.startsWith('environment') !== true) return
    this.#print(`warning: the ${setting.origin} overrides the file: ${setting.value}`)
  }

  #print(text: string): void {
    this.context.stderr.write(`${text}\n`)
  }
}

function readPeers(words: readonly string[]): PeerId[] | '*' {
  if (words.length === 0)
    throw new ExitError('error : no peers specified. Pass the IDs of the peers to trust, or "all"')
  return words.includes(ALL) ? '*' : words.map(parsePeerId)
}
