import type { PeerOverview } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { UNLIMITED } from '../logic/topology.ts'
import { formatBytes } from '../texts/format.ts'
import { texts } from '../texts/index.ts'
import { Bar } from './bar.tsx'

/** Used and total space of the IPFS node of a peer. */
export function Space({ peer: { repoSize, storageMax } }: { peer: PeerOverview }): JSX.Element {
  if (repoSize === undefined || storageMax === undefined) return <>–</>
  if (storageMax > UNLIMITED) return <>{texts.value.peers.usedWithoutLimit(formatBytes(repoSize))}</>
  return (
    <span class="space">
      <Bar used={Number(repoSize)} total={Number(storageMax)} />
      {texts.value.peers.used(formatBytes(repoSize), formatBytes(storageMax))}
    </span>
  )
}
