import { describe, expect, it } from '@jest/globals'
import { requireOwnPaths, resetForeignPaths } from '../src/own-paths.ts'
import { peerDirectory } from '../src/directory.ts'
import { path as pathKind } from '../src/schema/kinds.ts'
import { COMPONENTS } from '../src/layout.ts'
import { eachOption } from '../src/schema/option.ts'
import { defaultServiceConfig, formatServiceConfig, parseServiceConfig } from '../src/service-config.ts'

const DIRECTORY = peerDirectory('/peer')
const BASE = JSON.parse(
  formatServiceConfig(defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb', ipfsNode: true }))
) as Record<string, unknown>

/** Key paths of all options that are file names. */
const PATH_OPTIONS = COMPONENTS.flatMap(({ path, section }) =>
  [...eachOption(section.options)].flatMap(([keys, { kind }]) => (kind === pathKind ? [[...path, ...keys]] : []))
)

/** The default configuration with one value changed. */
function configWith(keys: readonly string[], value: string): ReturnType<typeof parseServiceConfig> {
  const change = (at: unknown, [key = '', ...rest]: readonly string[]): unknown => {
    const object = typeof at === 'object' && at !== null ? (at as Record<string, unknown>) : {}
    return { ...object, [key]: rest.length === 0 ? value : change(object[key], rest) }
  }
  return parseServiceConfig(JSON.stringify(change(BASE, keys)), 'service.json')
}

describe('paths in a fetched configuration', () => {
  it('includes the peerstore, the datastore and the access log', () => {
    expect(PATH_OPTIONS.map((keys) => keys.join('.'))).toEqual(
      expect.arrayContaining(['cluster.peerstore_file', 'datastore.leveldb.folder', 'api.restapi.http_log_file'])
    )
  })

  it.each(PATH_OPTIONS.map((keys) => ({ name: keys.join('.'), keys })))(
    'keeps $name inside the directory',
    ({ keys }) => {
      for (const file of [
        '/etc/cron.d/x',
        '../x',
        'a/../../x',
        '.',
        'identity.json',
        './service.json',
        'cluster.lock'
      ]) {
        expect(() => requireOwnPaths(configWith(keys, file), DIRECTORY)).toThrow(/must be inside the peer directory/)
      }
      for (const file of ['x', 'logs/x', '/peer/x']) requireOwnPaths(configWith(keys, file), DIRECTORY)
      const config = configWith(keys, '/etc/cron.d/x')
      resetForeignPaths(config, DIRECTORY)
      requireOwnPaths(config, DIRECTORY)
      expect(formatServiceConfig(config)).not.toContain('cron.d')
      const inside = configWith(keys, 'logs/x')
      resetForeignPaths(inside, DIRECTORY)
      expect(formatServiceConfig(inside)).toContain('logs/x')
    }
  )

  it('keeps Unix sockets inside the directory', () => {
    const keys = ['ipfs_connector', 'ipfshttp', 'node_multiaddress']
    expect(() => requireOwnPaths(configWith(keys, '/unix/run/other.sock'), DIRECTORY)).toThrow(
      /ipfshttp.node_multiaddress/
    )
    requireOwnPaths(configWith(keys, '/unix/peer/ipfs.sock'), DIRECTORY)
  })
})
