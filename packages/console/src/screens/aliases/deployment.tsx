import { cidToText } from '@ipfs-cluster/api'
import type { Alias, NewAliasVersion } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { Checkbox } from '../../components/fields.tsx'
import { Names } from '../../components/lists/bulk-bar.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { deployedText, newestVersion, utcTime } from '../../logic/aliases.ts'
import { counted, formatBytes } from '../../logic/format.ts'
import { plainText } from '../../logic/plain-text.ts'
import { take } from '../../logic/take.ts'
import { caller, can, client } from '../../state/api.ts'
import { notifyOfWarning } from '../../state/notices.ts'
import { useLoaded } from '../../state/use-loaded.ts'

/**
 * Pins content as a version.
 *
 * @param before - the alias as the user has seen it. The peer refuses the version if its content has changed since then
 * @returns the message for the success
 */
export async function deploy(name: string, version: NewAliasVersion, before: Alias | undefined): Promise<string> {
  const result = await client.value.aliases.set(name, { ...version, ifCid: before && newestVersion(before)?.cid })
  notifyOfWarning(result)
  return deployedText(before, result.requested)
}

/** Names the version that a deployment replaces. Edits and the work of others need a confirmation, like `--force`. */
export function ReplacedVersion({ alias }: { alias: Alias }): JSX.Element | null {
  const newest = newestVersion(alias)
  if (newest === undefined) return null
  const { version, created, size, name, author, cid } = newest
  // A rollback can bring the content of an edit back.
  const edit = alias.versions.find((each) => each.isEdit === true && each.cid.equals(cid))
  const isForeign = alias.writers.length > 0 && author !== (caller.value?.name ?? '')
  const work =
    edit === undefined
      ? `the version of ${author || 'an operator'}`
      : `the files that were edited since the last deployment (latest: ${edit.name})`
  const facts = [utcTime(created), size === undefined ? '' : formatBytes(size), name].filter(Boolean).join(', ')
  return (
    <>
      <p class="outcome">
        <Untrusted text={`This replaces version ${version} of ${alias.name} (${facts}).`} max={400} /> You can roll back
        until retention removes that version.
      </p>
      {(edit !== undefined || isForeign) && (
        <Checkbox label={`Also replace ${plainText(work, 160)}`} name="force" isRequired />
      )}
    </>
  )
}

interface ReplacedFilesProps {
  readonly alias: Alias
  readonly directory: string
  /** The paths of the uploaded files, below the directory. */
  readonly paths: readonly string[]
}

/** Names the files of the newest version that an upload would replace. */
export function ReplacedFiles({ alias, directory, paths }: ReplacedFilesProps): JSX.Element {
  const root = newestVersion(alias)?.cid
  const base = root && [cidToText(root), directory].filter(Boolean).join('/')
  const loaded = useLoaded(
    async (signal) => (base === undefined || !can('content:read') ? [] : existingPaths(base, paths, signal)),
    [client.value, base, paths.join('\0')],
    { pause: Infinity }
  )
  return (
    <Data of={loaded}>
      {(replaced) =>
        replaced.length > 0 && (
          <div class="outcome">
            This replaces {counted(replaced.length, 'file')}:
            <Names label="Replaced files" names={replaced} />
          </div>
        )
      }
    </Data>
  )
}

/** Lists only the directories that the upload and the version share. */
async function existingPaths(base: string, paths: readonly string[], signal: AbortSignal): Promise<string[]> {
  const byName = Map.groupBy(paths, (path) => path.split('/', 1)[0] ?? '')
  const found: string[] = []
  const entries = paths.length === 0 ? [] : await take(client.value.contentDetails(base, { signal }))
  for (const { name, type } of entries) {
    const below = byName.get(name)?.map((path) => path.slice(name.length + 1))
    if (below === undefined) continue
    const inner =
      type === 'directory' ? await existingPaths(`${base}/${name}`, below.filter(Boolean), signal) : undefined
    found.push(...(inner?.map((path) => `${name}/${path}`) ?? [name]))
  }
  return found
}
