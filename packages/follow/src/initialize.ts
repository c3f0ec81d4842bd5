import { ExitError, shellWord } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { createIdentity, makeDirectory, overrideIdentity, saveIdentity } from '@ipfs-cluster/config'
import { exists } from './files.ts'
import { doing } from './command.ts'
import type { FollowerDirectory } from './directory.ts'
import { PROGRAM } from './globals.ts'
import { writeSettings } from './settings.ts'
import { readSource } from './template/source.ts'
import { join } from './join.ts'

/** Options of {@link initialize}. */
export interface InitializeInit {
  readonly cluster: string
  readonly directory: FollowerDirectory
  /** Source of the configuration, as given by the user. */
  readonly source: string
  /** The token that `source` names, if it is an invitation. */
  readonly invitation?: string | undefined
  /** Further addresses of the inviting peer, separated by commas. */
  readonly peers?: string | undefined
  readonly gateway: string
  readonly io: Io
}

/**
 * Creates the directory of a follower, with an identity and the source of its configuration. Contacts the cluster only
 * for an invitation.
 *
 * @throws ExitError if the follower exists
 */
export async function initialize(init: InitializeInit): Promise<void> {
  const { cluster, directory, source, invitation, gateway, io } = init
  if (await isInitialized(init)) {
    throw new ExitError(
      `Configuration for this cluster already exists.\nPlease delete ${directory.path} if you wish to re-initialize.`,
      1,
      {
        hints: [
          `To keep it and start the follower, run "${PROGRAM} ${shellWord(cluster)} run --init SOURCE", which works each time.`
        ]
      }
    )
  }
  if (invitation !== undefined) return join(invitation, init)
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

/**
 * True if the follower exists. With an invitation, only service.json counts, so that an interrupted join can be
 * repeated.
 */
export function isInitialized({ directory, invitation }: InitializeInit): Promise<boolean> {
  return exists(invitation === undefined ? directory.path : directory.service)
}

/** Instructions for the user after {@link initialize}. The text is that of the Go release, which quotes no name. */
export function nextStep(cluster: string, mayUseKubo = true): string {
  const reminder = mayUseKubo ? '\n(Remember to start your IPFS daemon before)' : ''
  return `\nYou can now use "${PROGRAM} ${cluster} run" to start a follower peer for this cluster.${reminder}`
}
