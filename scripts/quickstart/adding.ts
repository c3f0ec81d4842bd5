import type { AddEntry } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import type { QuickstartCluster } from './cluster.ts'
import type { Source, SourceFile } from './content.ts'
import { contentOf } from './content.ts'
import { ProgressBar } from './progress.ts'

/** Replication factors. */
export interface Replicas {
  min: number
  max: number
}

/** Two to three replicas, or fewer if there are not enough peers. */
export function replicasFor(peers: number): Replicas {
  return { min: Math.min(2, peers), max: Math.min(3, peers) }
}

/**
 * Adds the files on the first peer, whose IPFS node stores the blocks. The nodes of the other peers fetch them from
 * there.
 *
 * @returns root CID
 */
export async function add(
  { first, peers }: QuickstartCluster,
  source: Source,
  options: { signal: AbortSignal }
): Promise<CID> {
  using bar = new ProgressBar(source.size)
  const replicas = replicasFor(peers.length)
  const outputs = first.client.add(
    entries(source, bar),
    {
      cidVersion: 1,
      rawLeaves: true,
      name: source.name,
      local: true,
      ...(peers.length > 1 && { replicationFactorMin: replicas.min, replicationFactorMax: replicas.max })
    },
    options
  )
  let last: CID | undefined
  for await (const output of outputs) last = output.cid ?? last
  if (last === undefined) throw new Error(`${first.name} returned no CID`)
  bar.finish()
  return last
}

function* entries(source: Source, bar: ProgressBar): Iterable<AddEntry> {
  for (const file of source.files) yield { type: 'file', name: file.name, content: read(file, bar) }
}

async function* read(file: SourceFile, bar: ProgressBar): AsyncIterable<Uint8Array> {
  for await (const chunk of contentOf(file)) {
    yield chunk
    bar.add(chunk.length)
  }
}
