import { readdir } from 'node:fs/promises'

/** Error codes that mean damage. Others, such as missing permissions, are thrown. */
const DAMAGE_CODES = new Map([
  ['ENOENT', 'the file is missing'],
  ['EIO', 'an I/O error occurred while reading the file'],
  ['EUCLEAN', 'the file system is damaged']
])

/** Names in a directory; none if the directory does not exist. */
export async function listDirectory(location: string): Promise<string[]> {
  try {
    return await readdir(location)
  } catch (err) {
    if (codeOf(err) === 'ENOENT') return []
    throw err
  }
}

export function isTableFile(name: string): boolean {
  return /^\d+\.(ldb|sst)$/.test(name)
}

export function isLogFile(name: string): boolean {
  return /^\d+\.log$/.test(name)
}

/** Describes the damage that an error reports; throws any other error. */
export function damageOf(error: unknown): string {
  const code = codeOf(error)
  const damage = DAMAGE_CODES.get(code ?? '')
  if (damage !== undefined) return damage
  if (code !== undefined || !(error instanceof Error)) throw error
  return error.message
}

function codeOf(error: unknown): string | undefined {
  return typeof error === 'object' && error !== null && 'syscall' in error
    ? (error as NodeJS.ErrnoException).code
    : undefined
}
