import { createHash } from 'node:crypto'
import { resolve } from 'node:path'
import { escapeControls } from '@ipfs-cluster/api'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { messageOf } from '@ipfs-cluster/runtime'
import type { ListOptions } from '../../list/row.ts'
import { openInput } from '../../list/lines.ts'
import { Remote } from '../remote.ts'
import type { RemoteInit } from '../remote.ts'
import { listCluster } from './cluster.ts'
import { listFile } from './file.ts'
import type { Listing, Source } from './interface.ts'
import { identifyKubo, listKubo } from './kubo.ts'
import { listService } from './pinning-service.ts'

/**
 * Opens the source that `--from` specifies.
 *
 * @throws ExitError if the value is invalid, or a Kubo does not respond
 */
export async function openSource(from: string, io: Io, init: RemoteInit & ListOptions): Promise<Source> {
  const [, kind, url = ''] = /^(kubo|cluster|pinning-service)=(.*)$/s.exec(from) ?? []
  if (kind === undefined) return openFile(from, io, init)
  const remote = await Remote.open(url, kind === 'kubo' ? '/api/v0' : '/pins', init)
  const sourceOf = (listing: Listing, id = ''): Source => ({
    label: labelOf(`${kind}:${remote.url.host}`, remote.basePath + id),
    listing,
    describe: (error) => remote.describe(error)
  })
  if (kind === 'cluster') return sourceOf(listCluster(remote))
  if (kind === 'pinning-service') return sourceOf(listService(remote))
  const { id, origins } = await identifyKubo(remote).catch((error: unknown) => {
    throw new ExitError(`error : cannot list the source: ${escapeControls(remote.describe(error))}`)
  })
  // Most nodes have the same URL on their own machine, so only the peer ID distinguishes them.
  return sourceOf(listKubo(remote, origins), id)
}

function openFile(path: string, io: Io, { onIgnored }: ListOptions): Source {
  if (path === '' || path.includes('://'))
    throw new ExitError('error : set --from to kubo=URL, cluster=URL, pinning-service=URL or the path of a file')
  return {
    label: path === '-' ? 'stdin' : labelOf('file', resolve(path)),
    listing: listFile(openInput(path, io), onIgnored),
    describe: messageOf
  }
}

/** Builds the label of a source. The details are hashed, because a path can contain a secret. */
function labelOf(name: string, details: string): string {
  return details === '' ? name : `${name}:${createHash('sha256').update(details).digest('hex').slice(0, 8)}`
}
