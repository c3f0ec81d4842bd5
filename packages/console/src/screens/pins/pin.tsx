import { cidToText, clientMetadata, displayName, isHeld, ownerLabels, tryParseCid } from '@ipfs-cluster/api'
import type { ExplainedPinInfo, SizedPin } from '@ipfs-cluster/api'
import { hasCode } from '@ipfs-cluster/client'
import { Inbox } from 'lucide-preact'
import type { CID } from 'multiformats/cid'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ActionButton } from '../../components/action-button.tsx'
import { Data } from '../../components/data.tsx'
import { Identifier } from '../../components/identifier.tsx'
import { Card, Empty, Heading, Notes } from '../../components/layout.tsx'
import { PinSize } from '../../components/pin-size.tsx'
import { Replicas } from '../../components/replicas.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { pinLabels, serveCommand } from '../../logic/aliases.ts'
import type { NamedVersion } from '../../logic/aliases.ts'
import { formatCount, formatTime } from '../../logic/format.ts'
import { isSharded, lacksReplicas } from '../../logic/replicas.ts'
import { can, client } from '../../state/api.ts'
import { linkTo, route } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { useVersions } from '../../state/versions.ts'
import { AliasUses } from './alias-uses.tsx'
import { ChangePin } from './change-pin.tsx'
import { Content } from './content.tsx'
import { PinPeers } from './pin-peers.tsx'
import { ReplicaPlacement, ShardPlacement } from './placement.tsx'
import { RemovePin } from './remove-pin.tsx'

interface PinDetails {
  readonly info: ExplainedPinInfo
  /** undefined if the CID is not in the pinset. */
  readonly pin: SizedPin | undefined
}

/** The screen of one pin: its content, the placement of its replicas or shards, and its actions. */
export function PinScreen(): JSX.Element {
  const cid = tryParseCid(route.value.item)
  if (cid === undefined) return <p class="failure">This is not a valid CID.</p>
  return <PinOf key={route.value.item} cid={cid} />
}

function PinOf({ cid }: { cid: CID }): JSX.Element {
  const loaded = useLoaded((signal) => loadPin(cid, signal), [client.value])
  // The dialog keeps the pin from when it was opened, so that the input survives if another user unpins it.
  const [dialog, setDialog] = useState<{ kind: 'change' | 'remove'; pin: SizedPin }>()
  const text = cidToText(cid)
  const { pin, info } = loaded.value ?? {}
  const close = (): void => setDialog(undefined)
  const versions = useVersions([{ cid }])(cid)
  const title = pin === undefined ? 'Pins' : <Untrusted text={pinLabels(displayName(pin), versions)[0] || 'unnamed'} />
  return (
    <>
      <Heading title={title} lead={<Identifier text={text} />}>
        {pin && info && can('pins:write') && (
          <>
            {lacksReplicas(info) && (
              <ActionButton
                label="Retry"
                isMain
                action={() => client.value.recover(cid)}
                done="Retrying failed replicas."
              />
            )}
            <button type="button" onClick={() => setDialog({ kind: 'change', pin })}>
              Edit…
            </button>
            <button type="button" class="danger" onClick={() => setDialog({ kind: 'remove', pin })}>
              Unpin
            </button>
          </>
        )}
      </Heading>
      <Data of={loaded}>
        {(details) =>
          pin === undefined ? (
            <Empty icon={Inbox}>This CID is not in the pinset.</Empty>
          ) : (
            <Sections pin={pin} info={details.info} versions={versions} />
          )
        }
      </Data>
      {dialog?.kind === 'change' && <ChangePin pin={dialog.pin} onClose={close} />}
      {dialog?.kind === 'remove' && <RemovePin pin={dialog.pin} onClose={close} />}
    </>
  )
}

interface SectionsProps {
  readonly pin: SizedPin
  readonly info: ExplainedPinInfo
  readonly versions: readonly NamedVersion[]
}

function Sections({ pin, info, versions }: SectionsProps): JSX.Element {
  const cid = cidToText(pin.cid)
  const isCoded = pin.type === 'meta-pin' && pin.mode === 'recursive'
  const isStored = isSharded(info) || Object.values(info.peerMap).some((each) => isHeld(each, { toleratesLoss: true }))
  return (
    <>
      <AliasUses versions={versions} />
      {can('content:read') && (
        <Content
          title="Content"
          cid={cid}
          name={displayName(pin) || cid}
          isStored={isStored}
          command={versions[0] === undefined ? `ipfs-cluster-ctl get ${cid}` : serveCommand(versions[0])}
          linkOf={(path) => linkTo('pin', cid, { path })}
        />
      )}
      <Card title={isCoded ? 'Shards' : 'Replicas'} actions={<Replicas info={info} isCoded={isCoded} />}>
        {isCoded ? <ShardPlacement cid={pin.cid} /> : <ReplicaPlacement info={info} />}
        <Notes lines={[info.neverStored ?? '', info.shards?.reason ?? '', ...(info.policy?.problems ?? [])]} />
      </Card>
      <Card title="Details">
        <Facts pin={pin} isCoded={isCoded} />
      </Card>
      {can('cluster:read') && !isCoded && (
        <details class="card">
          <summary>Allocator details</summary>
          <PinPeers info={info} />
        </details>
      )}
    </>
  )
}

async function loadPin(cid: CID, signal: AbortSignal): Promise<PinDetails> {
  const [info, pin] = await Promise.all([
    client.value.explain(cid, { signal, counted: true }),
    client.value.allocation(cid, { signal, size: true, owners: true }).catch((error: unknown) => {
      if (hasCode(error, 'ERR_NOT_PINNED')) return undefined
      throw error
    })
  ])
  return { info, pin }
}

function Facts({ pin, isCoded }: { pin: SizedPin; isCoded: boolean }): JSX.Element {
  const { timestamp, expireAt, metadata, replicationFactorMin: min, replicationFactorMax: max } = pin
  const replicaRange = min === max ? formatCount(max) : `${min} to ${max}`
  return (
    <dl>
      <dt>Size</dt>
      <dd>
        <PinSize pin={pin} />
      </dd>
      {pin.owners && [
        <dt key="dt">Owner</dt>,
        <dd key="dd">
          <Untrusted text={ownerLabels(pin.owners)} />
        </dd>
      ]}
      <dt>Changed</dt>
      <dd>{formatTime(timestamp.toMilliseconds())}</dd>
      <dt>Expires</dt>
      <dd>{expireAt.isZero ? 'never' : formatTime(expireAt.toMilliseconds())}</dd>
      {!isCoded && [
        <dt key="dt">Desired replicas</dt>,
        <dd key="dd">{max === -1 ? 'on every peer' : replicaRange}</dd>
      ]}
      {Object.entries(clientMetadata(metadata) ?? {}).flatMap(([key, value]) => [
        <dt key={`key ${key}`}>
          <Untrusted text={key} max={60} />
        </dt>,
        <dd key={`value ${key}`}>
          <Untrusted text={value} max={10_000} />
        </dd>
      ])}
    </dl>
  )
}
