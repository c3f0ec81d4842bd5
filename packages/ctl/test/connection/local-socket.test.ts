import { once } from 'node:events'
import { mkdirSync, mkdtempDisposableSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it } from '@jest/globals'
import { LOCAL_SOCKET } from '@ipfs-cluster/api'
import { findLocalSocket } from '../../src/connection/local-socket.ts'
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

it('does not turn to the default port while the own peer is down', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'socket-'))
  const path = join(directory.path, LOCAL_SOCKET)
  mkdirSync(dirname(path))
  const result = await run(['id'], { IPFS_CLUSTER_PATH: directory.path })
  expect(result).toMatchObject({ status: 1, stderr: expect.stringContaining(path) })
})

it('does not take the socket in the home directory for that of an empty IPFS_CLUSTER_PATH', async () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'socket-'))
  const path = join(home.path, '.ipfs-cluster', LOCAL_SOCKET)
  mkdirSync(dirname(path), { recursive: true })
  await using server = createServer().listen(path)
  await once(server, 'listening')
  expect(await findLocalSocket({ env: { HOME: home.path } })).toMatchObject({ unixPath: path })
  expect(await findLocalSocket({ env: { HOME: home.path, IPFS_CLUSTER_PATH: '' } })).toBeUndefined()
})
