import { once } from 'node:events'
import { mkdirSync, mkdtempDisposableSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it } from '@jest/globals'
import { LOCAL_SOCKET } from '@ipfs-cluster/api'
import { run } from '../run.ts'

it('refuses a malformed token instead of trying another address', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'socket-'))
  const path = join(directory.path, LOCAL_SOCKET)
  mkdirSync(dirname(path))
  await using server = createServer().listen(path)
  await once(server, 'listening')
  const result = await run(['--token', 'cut-off', 'id'], { IPFS_CLUSTER_PATH: directory.path })
  expect(result).toMatchObject({ status: 1, stderr: expect.stringContaining('the token is malformed') })
})
