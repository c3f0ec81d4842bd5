import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { damaged } from '../errors.ts'

/** The files of a Pebble directory. */
export interface PebbleDirectory {
  /** Format version of the directory; tables may have older ones. */
  readonly format: number
  /** Name of the current manifest. */
  readonly manifest: string
  readonly names: readonly string[]
}

/**
 * Finds the current manifest (docs/dev/spec/datastores.md#41-files). `CURRENT` is used only without markers: upgraded
 * directories keep an outdated one.
 */
export function readDirectory(location: string): PebbleDirectory {
  const names = readdirSync(location)
  const manifest = newestMarker(names, 'manifest') ?? readCurrent(location, names)
  if (!/^MANIFEST-\d+$/.test(manifest)) damaged(location, `${JSON.stringify(manifest)} is not the name of a manifest`)
  return { format: Number(newestMarker(names, 'format-version') ?? 1), manifest, names }
}

/** A marker is an empty file `marker.KIND.NNNNNN.VALUE`; the one with the highest number counts. */
function newestMarker(names: readonly string[], kind: string): string | undefined {
  const pattern = new RegExp(`^marker\\.${kind}\\.(\\d+)\\.(.+)$`)
  const markers = names.flatMap((name) => {
    const [, number, value] = pattern.exec(name) ?? []
    return value === undefined ? [] : [{ number: Number(number), value }]
  })
  return markers.sort((a, b) => b.number - a.number)[0]?.value
}

function readCurrent(location: string, names: readonly string[]): string {
  if (!names.includes('CURRENT')) damaged(location, 'no file points to the current manifest')
  return readFileSync(join(location, 'CURRENT'), 'utf8').replace(/\n$/, '')
}
