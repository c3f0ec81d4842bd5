import { compareText, escapeControls, parsePeerId } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import { messageOf } from '@ipfs-cluster/runtime'
import { readPeerId } from './parse.ts'
import { listPeers, wordFor } from '../peer-names.ts'
import type { NamedPeer } from '../peer-names.ts'

/** Result of looking up peers, with a problem for each text that matches no single peer. */
export interface FoundPeers {
  readonly peers: readonly PeerId[]
  readonly problems: readonly string[]
}

/**
 * Looks up peers by ID, name, or the beginning of the ID. IDs need no request.
 *
 * @throws ExitError with the problem of each text that matches no peer, or several
 */
export async function resolvePeers(client: ClusterClient, texts: readonly string[]): Promise<PeerId[]> {
  const { peers, problems } = await findPeers(client, texts)
  if (problems.length === 0) return [...peers]
  throw new ExitError(`error : ${problems.join('. ')}`)
}

/** Looks up a single peer; see {@link resolvePeers}. */
export async function resolvePeer(client: ClusterClient, text: string = ''): Promise<PeerId> {
  const [peer = ''] = await resolvePeers(client, [text])
  return peer
}

/** Like {@link resolvePeers}, but returns the problems. */
export async function findPeers(client: ClusterClient, texts: readonly string[]): Promise<FoundPeers> {
  const needsNames = texts.some((text) => text.trim() !== '' && idIn(text) === undefined)
  const known = needsNames ? await peersFor(client, texts).catch((error: unknown) => messageOf(error)) : []
  const found = texts.map((text) => idIn(text) ?? findPeer(text.trim(), known))
  return {
    peers: found.filter((each) => typeof each === 'string'),
    problems: found.filter((each) => typeof each !== 'string').map(({ problem }) => problem)
  }
}

/**
 * Lists the known peers. If a text matches none, also fetches the missing names, which otherwise arrive with a peer's
 * first ping.
 */
async function peersFor(client: ClusterClient, texts: readonly string[]): Promise<NamedPeer[]> {
  const known = await listPeers(client)
  const isFound = (text: string): boolean => typeof (idIn(text) ?? findPeer(text.trim(), known)) === 'string'
  if (texts.every(isFound) || known.every(({ peername }) => peername !== '')) return known
  const asked = await Array.fromAsync<NamedPeer>(client.peers()).catch((): NamedPeer[] => [])
  return known.map((peer) => (peer.peername === '' ? (asked.find(({ id }) => id === peer.id) ?? peer) : peer))
}

/** @param known - all peers, or the reason why they are not known */
export function findPeer(text: string, known: readonly NamedPeer[] | string): PeerId | { problem: string } {
  const quoted = escapeControls(JSON.stringify(text))
  if (text === '') return { problem: 'Specify a peer by its name or ID.' }
  if (typeof known === 'string')
    return { problem: `${quoted} is not a peer ID, and the lookup by name failed: ${escapeControls(known)}` }
  const named = known.filter(({ peername }) => peername === text)
  const [found, ...others] = named.length > 0 ? named : known.filter(({ id }) => abbreviates(text, id))
  if (found === undefined) {
    return { problem: `${quoted} is not a peer. Known peers: ${known.map(wordFor).sort(compareText).join(', ')}` }
  }
  if (others.length === 0) return found.id
  const ids = [found, ...others].map(({ id }) => id).join(', ')
  return { problem: `${quoted} matches several peers. Use one of these IDs: ${ids}` }
}

/** True if a text is the beginning of an ID, or an ID that a table has shortened. */
function abbreviates(text: string, id: PeerId): boolean {
  const [start = '', end = ''] = text.split('…')
  return id.startsWith(start) && id.endsWith(end)
}

function idIn(text: string): PeerId | undefined {
  try {
    return parsePeerId(text.trim())
  } catch {
    return undefined
  }
}

/** Like {@link resolvePeer}, but fails with the error of the Go release, followed by the problem as a hint. */
export async function resolvePeerAsGo(client: ClusterClient, text: string = ''): Promise<PeerId> {
  const { peers, problems } = await findPeers(client, [text])
  try {
    return peers[0] ?? readPeerId(text)
  } catch (cause) {
    throw new ExitError(messageOf(cause), 1, { cause, hints: problems })
  }
}
