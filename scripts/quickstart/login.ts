import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { ClusterClient } from '@ipfs-cluster/client'
import { BIN_DIRECTORY } from '../lib/project.ts'

const USER = 'demo'

/**
 * Writes a shell script that logs ctl in as an administrator, unless an earlier run has written it. It uses a token,
 * because ctl would send a password only over HTTPS.
 *
 * @returns the path of the script
 */
export async function writeLoginScript({ access }: ClusterClient, directory: string): Promise<string> {
  const path = join(directory, 'admin.env')
  if (existsSync(path)) return path
  const users = await Array.fromAsync(access.users())
  if (!users.some(({ name }) => name === USER)) await access.addUser(USER, { role: 'admin' })
  const { token } = await access.createToken({ user: USER, name: 'npm start' })
  const programs = BIN_DIRECTORY.replaceAll("'", String.raw`'\''`)
  await writeFile(path, `export PATH='${programs}':"$PATH"\nexport CLUSTER_TOKEN=${token}\n`, { mode: 0o600 })
  return path
}
