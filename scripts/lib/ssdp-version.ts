import type { Plugin } from 'esbuild'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

const READ_PACKAGE = "req('../../package.json')"

/** Inlines the name and version of `@achingbrain/ssdp` (UPnP). It reads them from its package.json, which a bundle lacks. */
export const ssdpVersion: Plugin = {
  name: 'ssdp-version',
  setup(build) {
    build.onLoad({ filter: /@achingbrain\/ssdp\/dist\/src\/.*\.js$/ }, ({ path }) => {
      const source = readFileSync(path, 'utf8')
      if (!source.includes(READ_PACKAGE)) return undefined
      const manifest = readFileSync(join(path, '../../../package.json'), 'utf8')
      const { name, version } = JSON.parse(manifest) as { name: string; version: string }
      return { loader: 'js', contents: source.replace(READ_PACKAGE, JSON.stringify({ name, version })) }
    })
  }
}
