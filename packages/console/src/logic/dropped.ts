import { fileEntries } from '@ipfs-cluster/client'
import type { AddEntry } from '@ipfs-cluster/client'
import { counted } from './format.ts'

/** A file or directory that was chosen to be added. */
export interface UploadSource {
  readonly name: string
  /** Bytes of all files. */
  readonly size: number
  readonly entries: readonly AddEntry[]
}

/** Returns one source for each chosen file, or for each directory of a directory selection. */
export function sourcesOfFiles(files: readonly File[]): readonly UploadSource[] {
  const entries = [...fileEntries(files)].map((entry, index) => ({ entry, size: files[index]?.size ?? 0 }))
  const roots = Map.groupBy(entries, ({ entry }) => entry.name.split('/', 1)[0] ?? '')
  return [...roots].flatMap(([name, members]) => {
    const isDirectory = members.some(({ entry }) => entry.name.includes('/'))
    const groups = isDirectory ? [members] : members.map((member) => [member])
    return groups.map((group) => ({
      name,
      size: group.reduce((sum, { size }) => sum + size, 0),
      entries: group.map(({ entry }) => entry)
    }))
  })
}

/** Files and directories that were dropped on the page. Only their names are read now, not their content. */
export async function sourcesOfDrop(data: DataTransfer): Promise<readonly UploadSource[]> {
  // The items must be read synchronously, because the browser empties the list after the event.
  const roots = [...data.items].flatMap((item) => item.webkitGetAsEntry() ?? [])
  return Promise.all(
    roots.map(async (root) => {
      const entries: AddEntry[] = []
      let size = 0
      for await (const { path, file } of filesBelow(root)) {
        if (file === undefined) entries.push({ type: 'directory', name: path })
        else entries.push({ type: 'file', name: path, content: file })
        size += file?.size ?? 0
      }
      return { name: root.name, size, entries }
    })
  )
}

/** Yields the files below an entry with their paths. For an empty directory, yields only the path. */
async function* filesBelow(entry: FileSystemEntry): AsyncGenerator<{ path: string; file?: File }, void, void> {
  const path = entry.fullPath.replace(/^\//, '')
  if (isFile(entry)) {
    yield { path, file: await new Promise<File>((resolve, reject) => entry.file(resolve, reject)) }
    return
  }
  if (!isDirectory(entry)) return
  const reader = entry.createReader()
  let isEmpty = true
  for (;;) {
    // Some browsers return a hundred entries at a time, so the loop reads until a batch is empty.
    const batch = await new Promise<FileSystemEntry[]>((resolve, reject) => reader.readEntries(resolve, reject))
    if (batch.length === 0) break
    isEmpty = false
    for (const child of batch) yield* filesBelow(child)
  }
  if (isEmpty) yield { path }
}

/** Chromium has no global classes for the entries, so `instanceof` would throw. */
function isFile(entry: FileSystemEntry): entry is FileSystemFileEntry {
  return entry.isFile
}

function isDirectory(entry: FileSystemEntry): entry is FileSystemDirectoryEntry {
  return entry.isDirectory
}

/** Returns the source if it is the only one, and a directory. */
export function onlyDirectory([first, ...others]: readonly UploadSource[]): UploadSource | undefined {
  const hasDirectory = first?.entries.some(({ type, name }) => type === 'directory' || name.includes('/'))
  return hasDirectory === true && others.length === 0 ? first : undefined
}

/**
 * Puts sources into one directory, so that they arrive entirely or not at all.
 *
 * @throws Error if two have the same name
 */
function bundle(sources: readonly UploadSource[]): UploadSource {
  const names = sources.map(({ name }) => name)
  const repeated = [...Map.groupBy(names, (name) => name)].find(([, { length }]) => length > 1)
  if (repeated !== undefined) throw new Error(`Two files are named “${repeated[0]}”. Choose only one of them.`)
  const [first = '', ...others] = names
  return {
    name: others.length === 0 ? first : `${first} and ${counted(others.length, 'other')}`,
    size: sources.reduce((sum, { size }) => sum + size, 0),
    entries: sources.flatMap(({ entries }) => entries.map((entry) => ({ ...entry, name: `files/${entry.name}` })))
  }
}

/** Returns the only directory, or else a {@link bundle}, even of one file. */
export function asDirectory(sources: readonly UploadSource[]): UploadSource {
  return onlyDirectory(sources) ?? bundle(sources)
}

/** Returns the only source, or else their {@link bundle}. */
export function asOne(sources: readonly UploadSource[]): UploadSource {
  const [first] = sources
  return first !== undefined && sources.length === 1 ? first : bundle(sources)
}
