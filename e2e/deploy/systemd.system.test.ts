import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { OUR_BINS, Peer } from '../harness/peer.ts'
import { Program } from '../harness/process.ts'

const UNITS = join(import.meta.dirname, '../../deploy/systemd')

/** Prints what services tell systemd. Node has no datagram sockets of the Unix domain. */
const LISTEN = `
import socket, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind(sys.argv[1])
print('listening', flush=True)
while True: print(s.recv(4096).decode(), flush=True)
`

needs('systemd', 'python').describe('the systemd units', () => {
  it('are valid', () => {
    using directory = temporaryDirectory()
    cpSync(UNITS, directory.path, { recursive: true })
    const units = readdirSync(directory.path).filter((name) => /\.(service|timer)$/.test(name))
    expect(units.length).toBeGreaterThan(0)
    const paths = units.map((name) => join(directory.path, name))
    for (const path of paths) writeFileSync(path, readFileSync(path, 'utf8').replaceAll('/usr/local/bin', OUR_BINS))
    const { status, stderr } = spawnSync('systemd-analyze', ['verify', ...paths], { encoding: 'utf8' })
    expect([status, stderr]).toEqual([0, ''])
  })

  it('sandbox the peer', () => {
    const unit = join(UNITS, 'ipfs-cluster-service.service')
    const report = execFileSync('systemd-analyze', ['security', '--offline=yes', unit], { encoding: 'utf8' })
    expect(Number(/Overall exposure level for .*: ([\d.]+)/.exec(report)?.[1])).toBeLessThan(2)
  })

  it('receive a readiness notification from the peer', async () => {
    using directory = temporaryDirectory()
    const socket = join(directory.path, 'notify')
    const listener = new Program('python3', ['-c', LISTEN, socket])
    await listener.waitFor(/listening/)
    const peer = await Peer.init({ directory: directory.path, env: { NOTIFY_SOCKET: socket } })
    try {
      await peer.start()
      await listener.waitFor(/^READY=1$/m)
    } finally {
      await peer.dispose()
      await listener.stop('SIGKILL')
    }
  })
})
