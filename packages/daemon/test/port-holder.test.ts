import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import process from 'node:process'
import { createInterface } from 'node:readline'
import { describe, expect, it } from '@jest/globals'
import { needs } from '../../../scripts/jest/needs.ts'
import { describeHolder, portHolder } from '../src/port-holder.ts'

const SERVER = `
  const server = require('node:net').createServer().listen(0, '127.0.0.1', () => console.log(server.address().port))
`

describe('portHolder', () => {
  needs('linux').it('finds a program by the port that it listens on, also by IPv6', async () => {
    const child = spawn(process.execPath, ['--no-warnings', '-e', SERVER], { stdio: ['ignore', 'pipe', 'inherit'] })
    try {
      const [port] = (await once(createInterface({ input: child.stdout }), 'line')) as [string]
      expect(portHolder(Number(port))?.pid).toBe(child.pid)
    } finally {
      child.kill()
    }
    const server = createServer().listen(0)
    await once(server, 'listening')
    expect(portHolder((server.address() as AddressInfo).port)?.pid).toBe(process.pid)
    server.close()
  })

  it('returns undefined for a free port', async () => {
    const server = createServer().listen(0, '127.0.0.1')
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo
    server.close()
    await once(server, 'close')
    expect(portHolder(port)).toBeUndefined()
  })

  it('is described by process ID, program and directory', () => {
    const command = ['/usr/bin/ipfs', 'daemon', '--secret', 'x']
    expect(describeHolder({ pid: 7, command, directory: '/home/me' })).toBe('process 7 (ipfs, in /home/me)')
    expect(describeHolder({ pid: 7, command, directory: '' })).toBe('process 7 (ipfs)')
  })
})
