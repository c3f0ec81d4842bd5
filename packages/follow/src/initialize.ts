import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { createIdentity, makeDirectory, overrideIdentity, saveIdentity } from '@ipfs-cluster/config'
import { exists } from './files.ts'
import { doing } from './command.ts'
import type { FollowerDirectory } from './directory.ts'
import { PROGRAM } from './globals.ts'
import { writeSettings } from './settings.ts'
import { readSource } from './template/source.ts'

/** Options of {@link initialize}. */
export interface InitializeInit {
  readonly cluster: string
  readonly directory: FollowerDirectory
  /** Source of the configuration, as given by the user. */
  readonly source: string
  readonly gateway: string
  readonly io: Io
}

/**
 * Creates the directory of a follower, with an identity and the source of its configuration. Fetches nothing.
 *
 * @throws ExitError if the directory exists
 */
export async function initialize({ cluster, directory, source, gateway, io }: InitializeInit): Promise<void> {
  if (await exists(directory.path)) {
    throw new ExitError(
      `Configuration for this cluster already exists.\nPlease delete ${directory.path} if you wish to re-initialize.`
    )
  }
  const { url, notice = '' } = readSource(source, gateway)
  io.stdout.write(notice)
  const created = await createIdentity()
  const identity = await doing('error applying environment variables to the identity', () =>
    overrideIdentity(created, io.env)
  )
  await doing(`error saving ${directory.identity}`, async () => {
    await makeDirectory(directory.path)
    await saveIdentity(directory.identity, identity)
  })
  io.stdout.write(`Identity written to ${directory.identity}.\n`)
  await doing(`saving ${directory.service}`, () => writeSettings(directory, { source: url }))
  io.stdout.write(`Configuration written to ${directory.service}.\nCluster "${cluster}" follower peer initialized.\n`)
}

/** Instructions for the user after {@link initialize}, if Kubo is used. */
export function nextStep(cluster: string): string {
  return (
    `\nYou can now use "${PROGRAM} ${cluster} run" to start a follower peer for this cluster.\n` +
    '(Remember to start your IPFS daemon before)'
  )
}
