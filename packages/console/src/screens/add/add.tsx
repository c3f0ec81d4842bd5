import { cidToText, parseTypedPath } from '@ipfs-cluster/api'
import type { AddParams, Alias } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ActionForm } from '../../components/action-button.tsx'
import { Dialog } from '../../components/dialog.tsx'
import { Card, Heading } from '../../components/layout.tsx'
import { Usage } from '../../components/usage.tsx'
import { newestVersion } from '../../logic/aliases.ts'
import { asOne } from '../../logic/dropped.ts'
import type { UploadSource } from '../../logic/dropped.ts'
import { formText } from '../../logic/form-text.ts'
import { withFactorHint } from '../../logic/message.ts'
import { client } from '../../state/api.ts'
import { findAlias } from '../../state/find-alias.ts'
import { notifyOfWarning } from '../../state/notices.ts'
import { cancelUpload, retryUpload, startUpload, uploads } from '../../state/uploads/uploads.ts'
import type { Job, Upload } from '../../state/uploads/uploads.ts'
import { deploy, ReplacedVersion } from '../aliases/deployment.tsx'
import { AddOptionFields, addParamsOf, NO_OPTIONS } from './add-options.tsx'
import type { AddOptions } from './add-options.tsx'
import { DropZone } from './drop-zone.tsx'
import { UploadToAlias } from './upload-to-alias.tsx'
import type { AliasUpload } from './upload-to-alias.tsx'
import { Uploads } from './uploads.tsx'

/** Uploads files and directories, and pins content from the IPFS network. */
export function AddScreen(): JSX.Element {
  const [options, setOptions] = useState(NO_OPTIONS)
  const [unconfirmed, setUnconfirmed] = useState<AliasUpload>()
  /** @param retried - the failed upload that the new one replaces */
  const begin = async (chosen: readonly UploadSource[], retried?: Upload): Promise<void> => {
    const params = addParamsOf(options)
    const start = (...jobs: Job[]): void => {
      if (retried !== undefined) cancelUpload(retried.id)
      jobs.forEach(startUpload)
    }
    if (params.alias === undefined) return start(...chosen.map((source) => ({ ...source, params, chosen: [source] })))
    const alias = await findAlias(params.alias.name)
    if (alias !== undefined) return setUnconfirmed({ alias, isFile: await isFile(alias), chosen, params, start })
    start({ ...asOne(chosen), params: { ...params, alias: { ...params.alias, ifSeen: 'none' } }, chosen })
  }
  const retry = async (failed: Upload): Promise<void> =>
    failed.chosen === undefined ? retryUpload(failed) : begin(failed.chosen, failed)
  return (
    <>
      <Heading title="Add" />
      <Usage />
      <AddOptionFields options={options} onChange={setOptions} />
      <Card title="Upload">
        <DropZone onFiles={begin} />
        {uploads.value.length > 0 && <Uploads rows={uploads.value} onRetry={retry} />}
      </Card>
      <Card title="Pin content from the IPFS network">
        <PinForm options={options} />
      </Card>
      {unconfirmed && <UploadToAlias {...unconfirmed} onClose={() => setUnconfirmed(undefined)} />}
    </>
  )
}

/** False if the content cannot be read now. The dialog then shows the reason. */
async function isFile(alias: Alias): Promise<boolean> {
  const root = newestVersion(alias)?.cid
  const stat = root && (await client.value.contentStat(cidToText(root)).catch(() => undefined))
  return stat?.type === 'file'
}

function PinForm({ options }: { options: AddOptions }): JSX.Element {
  const [unconfirmed, setUnconfirmed] = useState<{ alias: Alias; send: () => Promise<string> }>()
  const submit = async (fields: FormData, form: HTMLFormElement): Promise<string | undefined> => {
    const params = addParamsOf(options)
    const path = parseTypedPath(formText(fields, 'path').trim()).text
    if (params.redundancy !== undefined)
      throw new Error(
        'Erasure coding applies only to uploads. To convert pinned content, choose a policy with erasure coding.'
      )
    const alias = params.alias && (await findAlias(params.alias.name))
    const send = async (): Promise<string> => {
      const done = await withFactorHint(pin(path, { ...params, name: formText(fields, 'name') }, alias), params)
      form.reset()
      return done
    }
    return alias === undefined ? send() : void setUnconfirmed({ alias, send })
  }
  return (
    <>
      <ActionForm label="Pin" isMain action={submit} done={(text) => text}>
        <label>
          CID or path
          <input name="path" required placeholder="bafy…" spellcheck={false} />
        </label>
        <label>
          Name
          <input name="name" />
        </label>
      </ActionForm>
      {unconfirmed && (
        <Dialog
          title={`Replace the content of ${unconfirmed.alias.name}?`}
          action="Replace"
          isDangerous
          onSubmit={unconfirmed.send}
          done={(text) => text}
          onClose={() => setUnconfirmed(undefined)}
        >
          <ReplacedVersion alias={unconfirmed.alias} />
        </Dialog>
      )}
    </>
  )
}

/** @returns the message for the success */
async function pin(
  path: string,
  { alias, ...options }: Partial<AddParams>,
  before: Alias | undefined
): Promise<string> {
  if (alias !== undefined)
    return deploy(alias.name, { ...options, metadata: options.metadata ?? undefined, target: path }, before)
  notifyOfWarning(await client.value.pinPath(path, options, { keep: true }))
  return 'Pin added. The peers are fetching the content.'
}
