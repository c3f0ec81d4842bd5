import { mkdir, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { explainSystemError } from '@ipfs-cluster/api'
import { readUserText } from '@ipfs-cluster/runtime'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { SnapshotError } from '../errors.ts'

/** An age identity file, as `age-keygen` writes it. It contains at least one key. */
export interface KeyFile {
  readonly path: string
  readonly privateKeys: readonly string[]
  readonly publicKeys: readonly string[]
  /** True for the default key file of the user, which must never be shared with another writer. @default false */
  readonly isPersonal?: boolean
}

/**
 * Generates a key, and saves it in a file that only the user can read.
 *
 * @throws SnapshotError if the file exists or cannot be written
 */
export async function createKeyFile(path: string): Promise<KeyFile> {
  const privateKey = await generateX25519Identity()
  const publicKey = await identityToRecipient(privateKey)
  try {
    await mkdir(dirname(path), { recursive: true, mode: 0o700 })
    await writeFile(path, `# public key: ${publicKey}\n${privateKey}\n`, { flag: 'wx', mode: 0o600, flush: true })
  } catch (error) {
    const { message } = explainSystemError(error, 'open', path)
    throw new SnapshotError('ERR_KEY_NOT_CREATED', `cannot create the key file: ${message}`, { cause: error })
  }
  return { path, privateKeys: [privateKey], publicKeys: [publicKey] }
}

/**
 * Reads and validates a key file.
 *
 * @throws SnapshotError if the file cannot be read, is empty, or contains an invalid line
 */
export async function readKeyFile(path: string): Promise<KeyFile> {
  const text = await readUserText(path).catch((error: unknown) => {
    throw unreadable(explainSystemError(error, 'open', path).message)
  })
  const lines = text.split('\n').map((line) => line.trim())
  const privateKeys = lines.filter((line) => line !== '' && !line.startsWith('#'))
  if (privateKeys.length === 0) throw unreadable(`${path} contains no key`)
  const publicKeys = await Promise.all(
    privateKeys.map((key) =>
      identityToRecipient(key).catch(() => {
        // The error of the library may quote the private key, so it is replaced.
        throw unreadable(`line ${lines.indexOf(key) + 1} of ${path} is not an age private key`)
      })
    )
  )
  return { path, privateKeys, publicKeys }
}

function unreadable(reason: string): SnapshotError {
  return new SnapshotError('ERR_BAD_KEY_FILE', `cannot read the key file: ${reason}`)
}
