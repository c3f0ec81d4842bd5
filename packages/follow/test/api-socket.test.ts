import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { describe, expect, it } from '@jest/globals'
import { clearSocket } from '../src/api-socket.ts'
import { followerDirectory } from '../src/directory.ts'
import { temporaryFollower } from './temporary.ts'

describe('the socket of the REST API', () => {
  it('is removed if no process listens on it', async () => {
    await using place = await temporaryFollower()
    await mkdir(place.directory.path)
    await clearSocket(place.directory, {})
    await writeFile(place.directory.socket, '')
    await clearSocket(place.directory, {})
    expect(existsSync(place.directory.socket)).toBe(false)
  })

  it('is kept while a process listens on it', async () => {
    await using place = await temporaryFollower()
    await mkdir(place.directory.path)
    const server = createServer().listen(place.directory.socket)
    await once(server, 'listening')
    await clearSocket(place.directory, {})
    expect(existsSync(place.directory.socket)).toBe(true)
    server.close()
    await once(server, 'close')
  })

  it('needs a short path, unless the API has another address', async () => {
    const directory = followerDirectory(join('/', 'a'.repeat(100)), 'friends')
    await expect(clearSocket(directory, {})).rejects.toThrow('too long (120 bytes, maximum 107')
    await clearSocket(directory, { CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: '/ip4/127.0.0.1/tcp/1' })
  })
})
