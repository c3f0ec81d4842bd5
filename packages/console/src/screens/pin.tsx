import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { cidToText, tryParseCid } from '@ipfs-cluster/api'
import type { ExplainedPinInfo, Pin, SizedPin } from '@ipfs-cluster/api'
import { ApiError } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { lacksReplicas } from '../logic/replicas.ts'
import { formatTime } from '../texts/format.ts'
import { Replicas } from '../components/replicas.tsx'
import { Data } from '../components/data.tsx'
import { PinSize } from '../components/pin-size.tsx'
import { Untrusted } from '../components/untrusted.tsx'
import { can, client } from '../state/api.ts'
import { perform } from '../state/notices.ts'
import { route } from '../state/route.ts'
import { useLoaded } from '../state/use-loaded.ts'
import { texts } from '../texts/index.ts'
import { ChangePin } from './change-pin.tsx'
import { Content } from './content.tsx'
import { PinPeers } from './pin-peers.tsx'
import { RemovePin } from './remove-pin.tsx'

interface PinDetails {
  readonly info: ExplainedPinInfo
  /** undefined if the CID is not in the pinset. */
  readonly pin: SizedPin | undefined
}

/** One pin: where its replicas are, why there, and what can be changed. */
export function PinScreen(): JSX.Element {
  const cid = tryParseCid(route.value.item)
  if (cid === undefined) return <p class="failure">{texts.value.pin.badCid}</p>
  return <PinOf key={route.value.item} cid={cid} />
}

function PinOf({ cid }: { cid: CID }): JSX.Element {
  const loaded = useLoaded((signal) => loadPin(cid, signal), [client.value])
  // The pin as it was when the dialog was opened: what is typed must not be lost if another user unpins it.
  const [dialog, setDialog] = useState<{ kind: 'change' | 'remove'; pin: Pin }>()
  const t = texts.value
  const text = cidToText(cid)
  const pin = loaded.value?.pin
  const close = (): void => setDialog(undefined)
  const retry = (): Promise<boolean> => perform(() => client.value.recover(cid), t.pin.retried)
  return (
    <>
      <h1>{pin === undefined ? t.screens.pins : <Untrusted text={pin.name || t.pins.unnamed} />}</h1>
      <p class="cid">{text}</p>
      <Data of={loaded}>
        {({ info }) =>
          pin === undefined ? (
            <p>{t.pin.notPinned}</p>
          ) : (
            <>
              <p class="buttons">
                <Replicas info={info} isCoded={pin.type === 'meta-pin' && pin.mode === 'recursive'} />
                {can('pins:write') && lacksReplicas(info) && (
                  <button type="button" onClick={() => void retry()}>
                    {t.pin.retry}
                  </button>
                )}
                {can('pins:write') && (
                  <button type="button" onClick={() => setDialog({ kind: 'change', pin })}>
                    {t.pin.change}
                  </button>
                )}
                {can('pins:write') && (
                  <button type="button" onClick={() => setDialog({ kind: 'remove', pin })}>
                    {t.pin.remove}
                  </button>
                )}
              </p>
              <PinPeers info={info} />
              <Facts pin={pin} />
              {can('content:read') && <Content cid={text} />}
            </>
          )
        }
      </Data>
      {dialog?.kind === 'change' && <ChangePin pin={dialog.pin} onClose={close} />}
      {dialog?.kind === 'remove' && <RemovePin pin={dialog.pin} onClose={close} />}
    </>
  )
}

async function loadPin(cid: CID, signal: AbortSignal): Promise<PinDetails> {
  const [info, pin] = await Promise.all([
    can('cluster:read') ? client.value.explain(cid, { signal }) : client.value.status(cid, { signal }),
    client.value.allocation(cid, { signal, size: true }).catch((error: unknown) => {
      if (error instanceof ApiError && error.status === 404) return undefined
      throw error
    })
  ])
  return { info, pin }
}

function Facts({ pin }: { pin: SizedPin }): JSX.Element {
  const t = texts.value.pin
  const { timestamp, expireAt, metadata, replicationFactorMin: min, replicationFactorMax: max } = pin
  return (
    <dl>
      <dt>{texts.value.size.title}</dt>
      <dd>
        <PinSize pin={pin} />
      </dd>
      <dt>{t.created}</dt>
      <dd>{formatTime(timestamp.toMilliseconds())}</dd>
      <dt>{t.expires}</dt>
      <dd>{expireAt.isZero ? t.never : formatTime(expireAt.toMilliseconds())}</dd>
      <dt>{t.wantedReplicas}</dt>
      <dd>{max === -1 ? t.everywhere : t.range(min, max)}</dd>
      {Object.entries(metadata ?? {}).flatMap(([key, value]) => [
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
