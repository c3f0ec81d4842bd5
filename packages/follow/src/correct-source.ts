import { join } from 'node:path'
import { redactUrl } from '@ipfs-cluster/api'
import { GO_ENGINES } from '@ipfs-cluster/daemon'
import { doing } from './command.ts'
import { exists } from './files.ts'
import type { FollowerDirectory } from './directory.ts'
import type { InitializeInit } from './initialize.ts'
import { readSettings, writeSettings } from './settings.ts'
import { readSource, withScheme } from './template/source.ts'

/**
 * Replaces the source of a follower, unless a configuration was ever fetched from the old source.
 *
 * @returns true if the source was replaced
 */
export async function correctSource({ directory, source, gateway, io }: InitializeInit): Promise<boolean> {
  const settings = await doing(`reading the configurations in ${directory.path}`, () => readSettings(directory))
  const { url, notice = '' } = readSource(source, gateway)
  if (settings.source === '' || withScheme(settings.source) === withScheme(url)) return false
  if (await hasRun(directory)) {
    io.stderr.write(
      `${redactUrl(url)} is ignored because this follower already uses ${redactUrl(settings.source)}. To ` +
        'follow a different cluster, use a different cluster name. If the configuration has moved, change ' +
        `"source" in ${directory.service}\n`
    )
    return false
  }
  io.stdout.write(notice)
  await doing(`saving ${directory.service}`, () => writeSettings(directory, { source: url }))
  io.stdout.write(`Configuration written to ${directory.service}.\n`)
  return true
}

/** True if there is a copy of the configuration or a datastore. A Go peer leaves only the latter. */
async function hasRun({ path, template }: FollowerDirectory): Promise<boolean> {
  const traces = [template, ...['leveldb', ...GO_ENGINES].map((engine) => join(path, engine))]
  const found = await Promise.all(traces.map(exists))
  return found.includes(true)
}
