import type { AddedFile } from './multipart.ts'

/**
 * Converts files that a user chose or dropped in a browser to entries of an add. Files of a directory keep their paths.
 *
 * @example
 * input.onchange = async () => {
 *   for await (const { name, cid } of client.add(fileEntries(input.files))) show(name, cid)
 * }
 */
export function* fileEntries(files: Iterable<File>): Generator<AddedFile, void, void> {
  for (const file of files) yield { type: 'file', name: pathOf(file), content: file }
}

function pathOf(file: File & { readonly webkitRelativePath?: string }): string {
  return file.webkitRelativePath !== undefined && file.webkitRelativePath !== '' ? file.webkitRelativePath : file.name
}
