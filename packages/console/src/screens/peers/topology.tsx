import type { PeerId, PeerOverview } from '@ipfs-cluster/api'
import { Link2, Network } from 'lucide-preact'
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Bar } from '../../components/bar.tsx'
import { Data } from '../../components/data.tsx'
import { choicesOf, Select } from '../../components/fields.tsx'
import { Card, Empty, Heading } from '../../components/layout.tsx'
import { peerLabel, PeerName } from '../../components/peer-name.tsx'
import { peerTone } from '../../components/peer-tone.ts'
import { State } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { capacityOf, groupsByTag, linksOf, tagNamesOf } from '../../logic/topology.ts'
import { client } from '../../state/api.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { formatBytes, formatShare } from '../../texts/format.ts'
import { texts } from '../../texts/index.ts'
import { ManageButton } from './manage-peer.tsx'
import { PeerFacts } from './peer.tsx'

/** Peers above which the tiles are compact. */
const MAX_LARGE_TILES = 24

/** Names in a list of missing connections. */
const MAX_NAMES = 10

/** The peers grouped by a tag. A full mesh would be unreadable as lines, so it marks only the missing connections. */
export function TopologyScreen(): JSX.Element {
  const t = texts.value
  const loaded = useLoaded((signal) => client.value.overview({ signal }), [client.value])
  const peers = loaded.value?.peers ?? []
  const up = peers.filter(({ state }) => state === 'up')
  // Each peer calls all others for the graph.
  const graph = useLoaded(
    async (signal) => (up.length === 0 ? undefined : client.value.connectGraph({ signal })),
    [client.value, up.map(({ id }) => id).join()],
    { isRenewed: false }
  )
  const [chosenTag, setTag] = useState<string>()
  const [selectedId, select] = useState<PeerId>()
  const tags = tagNamesOf(peers)
  const tag = chosenTag ?? tags[0] ?? ''
  const selected = peers.find(({ id }) => id === selectedId)
  const missingOf = ({ id, state }: PeerOverview): PeerOverview[] | undefined => {
    const links = state === 'up' && graph.isOutdated !== true ? linksOf(graph.value, id) : undefined
    return links && up.filter((other) => other.id !== id && !links.has(other.id))
  }
  const missing = selected && missingOf(selected)
  return (
    <>
      <Heading title={t.screens.topology} lead={t.topology.lead}>
        {tags.length > 1 && (
          <Select label={t.topology.groupBy} value={tag} choices={choicesOf(tags)} onChange={setTag} />
        )}
      </Heading>
      <Data of={loaded}>
        {(overview) => (
          <div class="topology">
            <div class={peers.length > MAX_LARGE_TILES ? 'groups compact' : 'groups'}>
              {groupsByTag(peers, tag).map(([value, members]) => (
                <Group key={value} title={value === '' ? t.topology.untagged : `${tag}: ${value}`} members={members}>
                  {members.map((peer) => (
                    <Tile
                      key={peer.id}
                      peer={peer}
                      missing={missingOf(peer)}
                      others={up.length - 1}
                      isSelected={peer === selected}
                      isCutOff={missing?.includes(peer) === true}
                      onSelect={() => select(peer.id)}
                    />
                  ))}
                </Group>
              ))}
            </div>
            <div class="selection" aria-live="polite">
              {selected === undefined ? (
                <Card>
                  <Empty icon={Network}>{t.topology.select}</Empty>
                </Card>
              ) : (
                <Card
                  title={<PeerName id={selected.id} name={selected.peername} />}
                  actions={<ManageButton peer={selected} />}
                >
                  <PeerFacts key={selected.id} peer={selected} overview={overview} />
                  <Connections missing={missing} />
                </Card>
              )}
            </div>
          </div>
        )}
      </Data>
    </>
  )
}

function Group({
  title,
  members,
  children
}: {
  title: string
  members: readonly PeerOverview[]
  children: ComponentChildren
}): JSX.Element {
  const up = members.filter(({ state }) => state === 'up').length
  return (
    <Card
      title={<Untrusted text={title} max={60} />}
      actions={<span class="muted">{texts.value.overview.peersUp(up, members.length)}</span>}
    >
      <div class="tiles">{children}</div>
    </Card>
  )
}

interface TileProps {
  readonly peer: PeerOverview
  /** Running peers that it is not connected to. Undefined if that is unknown. */
  readonly missing: readonly PeerOverview[] | undefined
  /** Number of other running peers. */
  readonly others: number
  readonly isSelected: boolean
  /** True if the selected peer is not connected to it. */
  readonly isCutOff: boolean
  readonly onSelect: () => void
}

function Tile({ peer, missing, others, isSelected, isCutOff, onSelect }: TileProps): JSX.Element {
  const t = texts.value
  const { used, total, unknown } = capacityOf([peer])
  const tone = peerTone(peer)
  const fill = total === undefined ? formatBytes(used) : t.topology.full(formatShare(used, total))
  const state =
    peer.schedulingState === '' || peer.state !== 'up'
      ? t.peerState(peer.state)
      : t.schedulingStates(peer.schedulingState)
  return (
    <button
      type="button"
      class={`tile ${tone}${isCutOff ? ' cut-off' : ''}`}
      aria-pressed={isSelected}
      onClick={onSelect}
    >
      <State tone={tone}>
        <bdi>{peerLabel(peer.id, peer.peername)}</bdi>
      </State>
      <Bar used={used} total={total ?? 0} />
      <small>
        <span>{tone === 'good' && unknown === 0 ? fill : state}</span>
        {missing && (
          <span class={missing.length > 0 ? 'failure' : undefined} title={t.topology.connections}>
            <Link2 size={12} aria-hidden="true" />
            <span class="hidden">{t.topology.connections}</span> {others - missing.length}/{others}
          </span>
        )}
      </small>
    </button>
  )
}

function Connections({ missing }: { missing: readonly PeerOverview[] | undefined }): JSX.Element {
  const t = texts.value
  if (missing === undefined) return <State tone="unknown">{t.topology.unknownLinks}</State>
  if (missing.length === 0) return <State tone="good">{t.topology.allLinks}</State>
  const names = missing.slice(0, MAX_NAMES).map(({ id, peername }) => peerLabel(id, peername))
  const more = missing.length > MAX_NAMES ? ` ${t.problems.more(missing.length - MAX_NAMES)}` : ''
  return (
    <State tone="warn">
      <bdi>{t.topology.missingLinks(names.join(', ') + more)}</bdi>
    </State>
  )
}
