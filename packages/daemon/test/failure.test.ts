import { once } from 'node:events'
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import process from 'node:process'
import { ClusterError } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import { needs } from '../../../scripts/jest/needs.ts'
import { adviceFor } from '../src/failure.ts'

needs('linux').describe('the advice for an address in use', () => {
  it.each([
    ['in Go\u2019s form', (port: number) => `listen tcp4 127.0.0.1:${port}: bind: address already in use`],
    ['as a multiaddress', (port: number) => `cannot listen on /ip4/0.0.0.0/tcp/${port}: bind: address already in use`]
  ])('names the process that uses the port, %s', async (_form, message) => {
    const server = createServer().listen(0, '127.0.0.1')
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo
    expect(adviceFor(new ClusterError('ERR_LISTEN', message(port)))).toMatch(
      new RegExp(`^process ${process.pid} \\(.*\\) is using the port\\. Stop the process`)
    )
    server.close()
  })
})
