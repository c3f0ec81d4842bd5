import { existsSync } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { ExitError } from '@ipfs-cluster/cli-kit'
import type { Io } from '@ipfs-cluster/cli-kit'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { explainSystemError } from '../system-error.ts'
import { userFile } from '../user-defaults.ts'

const DEFAULT_NAME = 'key.txt'

/** An age identity file, as `age-keygen` writes it. It has at least one key. */
export interface KeyFile {
  readonly path: string
  readonly privateKeys: readonly string[]
  readonly publicKeys: readonly string[]
}

/**
 * Generates a key, and saves it in a file that only the user can read.
 *
 * @param flag - value of `--key-file`; empty for the default path
 * @throws ExitError if the file exists or cannot be written
 */
export async function createKeyFile(io: Io, flag: string): Promise<KeyFile> {
  const path = pathOf(io, flag)
  const privateKey = await generateX25519Identity()
  const publicKey = await identityToRecipient(privateKey)
  try {
    await mkdir(dirname(path), { recursive: true, mode: 0o700 })
    await writeFile(path, `# public key: ${publicKey}\n${privateKey}\n`, { flag: 'wx', mode: 0o600, flush: true })
  } catch (error) {
    throw new ExitError(`error : cannot create the key file: ${explainSystemError(error, 'open', path).message}`, 1, {
      hints: ['Choose another path with --key-file. An existing key file is never overwritten.']
    })
  }
  return { path, privateKeys: [privateKey], publicKeys: [publicKey] }
}

/** True if the user has selected a key file, or has one at the default path. */
export function hasKeyFile(io: Io, flag: string): boolean {
  return flag !== '' || existsSync(userFile(io, DEFAULT_NAME) ?? '')
}

/**
 * Reads and validates a key file.
 *
 * @param flag - value of `--key-file`; empty for the default path
 * @throws ExitError if the file cannot be read, is empty, or has an invalid line
 */
export async function readKeyFile(io: Io, flag: string): Promise<KeyFile> {
  const path = pathOf(io, flag)
  const text = await readFile(path, 'utf8').catch((error: unknown) => {
    throw unreadable(explainSystemError(error, 'open', path).message)
  })
  const lines = text.split('\n').map((line) => line.trim())
  const privateKeys = lines.filter((line) => line !== '' && !line.startsWith('#'))
  if (privateKeys.length === 0) throw unreadable(`${path} contains no key`)
  const publicKeys = await Promise.all(
    privateKeys.map((key) =>
      identityToRecipient(key).catch(() => {
        // The error of the library may quote the private key.
        throw unreadable(`line ${lines.indexOf(key) + 1} of ${path} is not an age private key`)
      })
    )
  )
  return { path, privateKeys, publicKeys }
}

/**
 * Reads the key file for content that is known to be encrypted.
 *
 * @throws ExitError if there is none, and like {@link readKeyFile}
 */
export function requireKeyFile(io: Io, flag: string, content: string): Promise<KeyFile> {
  if (hasKeyFile(io, flag)) return readKeyFile(io, flag)
  throw new ExitError(`error : ${content} is encrypted, but you have no key file`, 1, {
    hints: ['Select a key with --key-file, or save the encrypted file with --no-decrypt.']
  })
}

function pathOf(io: Io, flag: string): string {
  const path = flag || userFile(io, DEFAULT_NAME)
  if (path === undefined) throw new ExitError('error : cannot locate the key file. Set HOME, or use --key-file.')
  return path
}

function unreadable(reason: string): ExitError {
  return new ExitError(`error : cannot read the key file: ${reason}`, 1, {
    hints: ['Select a key with --key-file, or create one with "ipfs-cluster-ctl key add".']
  })
}
