import { stat } from 'node:fs/promises'
import { findUnsupported, parsePeerId } from '@ipfs-cluster/api'
import type { ClusterFacts, PeerId } from '@ipfs-cluster/api'
import { arg, ExitError, string, strings } from '@ipfs-cluster/cli-kit'
import { loadFacts, saveFacts, withTrustedPeers } from '@ipfs-cluster/config'
import { isFull, startEpoch } from '@ipfs-cluster/core/internal-do-not-import/peer'
import { during } from '@ipfs-cluster/daemon'
import { editConfig, lockConfig } from '../../edit-config.ts'
import { StateCommand } from '../../state/state-command.ts'

/** The maximum number of peer IDs in a message. A compromised peer may have added thousands. */
const MAX_NAMED = 20

const REQUIREMENTS = [
  ['requiresInvitation', 'invitations'],
  ['requiresCredentials', 'credentials'],
  ['isPrivate', 'private IPFS nodes']
] as const

export class AccessNewEpoch extends StateCommand {
  static override summary = 'Replaces the trusted peers after a compromise'
  static override usage = 'NUMBER'
  static override description = `
Discards the trust, revocations and scheduling states that a compromised peer
could have changed. Stop all peers, and run the same command on each peer and
follower that stays. The first epoch is 1.

Afterward, only the peers in --trusted-peers are trusted, and those that you
invite later. They refuse a peer of another epoch. Go peers have no epoch, and
are trusted by their ID.

Pins, users, tokens, tags and the access requirements stay. A follower deletes
its copy of the pinset, and syncs it again.
`
  static override args = { number: arg({ description: 'number of the new epoch' }) }
  static override flags = {
    'trusted-peers': strings({ form: 'list', summary: 'IDs of all peers that stay, separated by commas (repeatable)' }),
    'revoked-peers': strings({ form: 'list', summary: 'IDs of the peers to revoke, separated by commas (repeatable)' }),
    'earlier-revocations': string({
      choices: ['keep', 'drop'],
      summary: 'keep or drop the revocations of the peers that neither option names'
    })
  }

  async run(): Promise<void> {
    const { args, flags } = this.input(AccessNewEpoch)
    const { directory } = this
    if (!/^[1-9]\d{0,8}$/.test(args.number ?? '')) throw refusal('specify the number of the new epoch, such as 1')
    const epoch = Number(args.number)
    const [trusted, revoked] = await during(
      'reading the peer IDs',
      () => [idsIn(flags['trusted-peers']), idsIn(flags['revoked-peers'])] as const
    )
    const both = trusted.filter((peer) => revoked.includes(peer))
    if (both.length > 0) throw refusal(`${named(both)} cannot be both trusted and revoked`)
    await this.whileLocked(async () => {
      const loaded = await this.load()
      const { config, identity } = loaded
      const old = await during('reading the cluster facts', () => loadFacts(directory.facts))
      if (epoch <= old.epoch)
        throw refusal(`this peer is already in epoch ${old.epoch}. Use a higher number on all peers`)
      if (trusted.length === 0 || (!config.cluster.followerMode && !trusted.includes(identity.id)))
        throw refusal(`--trusted-peers must name all peers that stay. The ID of this peer is ${identity.id}`)
      const earlier = confirmedRevocations(old, [...trusted, ...revoked], flags['earlier-revocations'])
      const facts = startEpoch(old, { epoch, trusted, revoked: [...revoked, ...earlier] })
      // The state of a follower is deleted, because it can contain changes from the attacker that no trusted peer has
      // received, and that none can therefore undo.
      if (config.cluster.followerMode) await this.cleanState(loaded)
      await during('starting the epoch', async () => {
        await using _lock = await lockConfig(directory)
        // If the facts are ever lost, the configuration applies. It is written first, so that an interrupted command
        // can be repeated.
        await editConfig(directory.service, (text) => withTrustedPeers(text, trusted, directory.service))
        await saveFacts(directory.facts, facts, await stat(directory.service))
      })
      const dropped = old.trusted.filter((peer) => !trusted.includes(peer) && !facts.revoked.includes(peer))
      const kept = REQUIREMENTS.flatMap(([fact, text]) => (facts[fact] ? text : []))
      const unsupported = findUnsupported(old)
      const lines = [
        `this peer is now in epoch ${epoch}, with ${trusted.length} trusted and ${facts.revoked.length} revoked peers`,
        earlier.length > 0 && `still revoked: ${named(earlier)}`,
        dropped.length > 0 && `no longer trusted: ${named(dropped)}`,
        unsupported !== undefined &&
          `dropped each requirement that this version lacks, such as this one: ${unsupported.reason}`,
        kept.length > 0 && `still required: ${kept.join(', ')}. To undo that, edit ${directory.facts} on all peers`
      ]
      for (const line of lines) if (line !== false) this.context.stderr.write(`${line}\n`)
    })
  }
}

/**
 * Returns the earlier revocations to keep. A compromised peer may have revoked honest peers, so no revocation is kept
 * or dropped without a decision.
 */
function confirmedRevocations(old: ClusterFacts, decided: readonly PeerId[], choice: string): PeerId[] {
  const others = old.revoked.filter((peer) => !decided.includes(peer))
  if (choice === 'keep' && isFull(old, 'revoked'))
    throw refusal(
      `the ${others.length} earlier revocations fill the facts, so most are invented. Use drop, and name real ones in --revoked-peers`
    )
  if (choice === 'keep') return others
  if (choice === 'drop' || (choice === '' && others.length === 0)) return []
  if (choice !== '') throw refusal('--earlier-revocations must be keep or drop')
  throw refusal(
    `these peers were revoked earlier: ${named(others)}. Add each to --revoked-peers or --trusted-peers, or pass --earlier-revocations with keep or drop`
  )
}

function idsIn(lists: readonly string[]): PeerId[] {
  return [...new Set(lists.flatMap((list) => list.split(',')).map((text) => parsePeerId(text.trim())))]
}

function named(peers: readonly PeerId[]): string {
  return (
    peers.slice(0, MAX_NAMED).join(', ') + (peers.length > MAX_NAMED ? ` and ${peers.length - MAX_NAMED} more` : '')
  )
}

function refusal(reason: string): ExitError {
  return new ExitError(`error : ${reason}`)
}
