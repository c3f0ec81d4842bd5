import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { followerDirectory } from '../src/directory.ts'
import type { FollowerDirectory } from '../src/directory.ts'

/** The directory of a follower, not created yet, within a temporary directory that is removed at the end of the scope. */
export async function temporaryFollower(): Promise<AsyncDisposable & { root: string; directory: FollowerDirectory }> {
  const root = await mkdtemp(join(tmpdir(), 'follow-'))
  return {
    root,
    directory: followerDirectory(root, 'friends'),
    [Symbol.asyncDispose]: () => rm(root, { recursive: true })
  }
}
