/** Finds the key file of the user. Each `flag` is the value of `--key-file`, which is empty for the default path. */
import { resolve } from 'node:path'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import type { KeyFile } from '@ipfs-cluster/snapshots/encryption'
import { presented } from '../snapshot-errors.ts'
import { mayExist, userFile } from '../user-defaults.ts'

const DEFAULT_NAME = 'key.txt'

/** Generates a key. @throws ExitError if the file exists or cannot be written */
export async function createKeys(io: Io, flag: string): Promise<KeyFile> {
  const { createKeyFile } = await import('@ipfs-cluster/snapshots/encryption')
  return createKeyFile(pathOf(io, flag)).catch(rethrow)
}

/** @throws ExitError if the file cannot be read, is empty, or has an invalid line */
export async function readKeys(io: Io, flag: string): Promise<KeyFile> {
  const { readKeyFile } = await import('@ipfs-cluster/snapshots/encryption')
  return readKeyFile(pathOf(io, flag)).catch(rethrow)
}

/** Like {@link readKeys}. @returns undefined if no key file is selected, and none exists at the default path */
export async function optionalKeys(io: Io, flag: string): Promise<KeyFile | undefined> {
  if (flag === '' && !mayExist(userFile(io, DEFAULT_NAME) ?? '')) return undefined
  const keyFile = await readKeys(io, flag)
  return { ...keyFile, isPersonal: isPersonalKey(io, keyFile.path) }
}

/** True for the path of the default key file. */
export function isPersonalKey(io: Io, path: string): boolean {
  const personal = userFile(io, DEFAULT_NAME)
  return personal !== undefined && resolve(path) === resolve(personal)
}

function pathOf(io: Io, flag: string): string {
  const path = flag || userFile(io, DEFAULT_NAME)
  if (path === undefined) throw new ExitError('error : cannot locate the key file. Set HOME, or use --key-file.')
  return path
}

function rethrow(error: unknown): never {
  throw presented(error)
}
