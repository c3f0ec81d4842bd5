import type { Plugin } from 'esbuild'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * `@achingbrain/ssdp` (UPnP) calls `createRequire` to read its name and version from its package.json, which a bundle
 * lacks. This plugin gives it a `require` that returns them.
 */
export const ssdpVersion: Plugin = {
  name: 'ssdp-version',
  setup(build) {
    build.onResolve({ filter: /^(node:)?module$/ }, ({ importer }) =>
      importer.endsWith('/@achingbrain/ssdp/dist/src/ssdp.js')
        ? { path: 'module', namespace: 'ssdp', pluginData: join(importer, '../../../package.json') }
        : undefined
    )
    build.onLoad({ filter: /^/, namespace: 'ssdp' }, ({ pluginData }) => {
      const manifest = readFileSync(pluginData as string, 'utf8')
      const { name, version } = JSON.parse(manifest) as { name: string; version: string }
      return { contents: `export const createRequire = () => () => (${JSON.stringify({ name, version })})` }
    })
  }
}
