import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { OUR_BINS, Peer } from '../harness/peer.ts'
import { Program, runProgram } from '../harness/process.ts'
import { childOf } from '../harness/processes.ts'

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

  it.each([
    ['friends', 'friends'],
    ['my-friends', 'my-friends'],
    ['my\\x2dold\\x20friends', 'my-old friends']
  ])('run the instance %s of a user without root', (instance, name) => {
    using home = temporaryDirectory()
    mkdirSync(join(home.path, '.local/bin'), { recursive: true })
    symlinkSync('/bin/echo', join(home.path, '.local/bin/ipfs-cluster-follow'))
    const [, line = ''] =
      /^ExecStart=(.*)$/m.exec(readFileSync(join(UNITS, 'ipfs-cluster-follow@.service'), 'utf8')) ?? []
    const unescaped = execFileSync('systemd-escape', ['--unescape', instance], { encoding: 'utf8' }).trim()
    const command = line.replaceAll('$$', () => '$').replace('%I', `'${unescaped}'`)
    const env = { HOME: home.path, PATH: '/usr/bin:/bin' }
    expect(execFileSync('sh', ['-c', command], { env, encoding: 'utf8' })).toBe(`${name} run\n`)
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
      expect(peer.daemon.stderr).toContain('add NotifyAccess=all')
    } finally {
      await peer.dispose()
      await listener.stop('SIGKILL')
    }
  })
})

needs('systemd', 'python', 'procps', 'psmisc').describe('a unit for the Go release', () => {
  const sandbox = ['python3', join(import.meta.dirname, '../harness/programs/sandbox.py')]

  it('runs a peer that scripts find by its name, and stops it together with its node', async () => {
    await using cluster = new TestCluster({})
    const peer = await cluster.make(OUR_BINS, { ipfsPort: undefined })
    peer.wrapper = [...sandbox, 'SystemCallFilter=@system-service ~@privileged ~@resources']
    await peer.start()
    const { pid } = peer.daemon
    const node = childOf(pid)
    const find = (program: string, ...args: string[]): number[] => {
      const { stdout, stderr } = spawnSync(program, args, { encoding: 'utf8' })
      return [pid, node].filter((each) => new RegExp(`\\b${each}\\b`).test(stdout + stderr))
    }
    expect(find('pgrep', '-f', '^ipfs-cluster-service daemon')).toEqual([pid])
    expect(find('pgrep', '-f', 'ipfs-cluster')).toEqual([pid])
    expect(find('pgrep', '-x', 'ipfs-cluster-se')).toEqual([pid])
    expect(find('pidof', 'ipfs-cluster-service')).toEqual([pid])
    expect(find('killall', '--verbose', '--signal', '0', 'ipfs-cluster-service')).toEqual([pid])
    expect(find('pgrep', '-x', 'ipfs-node')).toEqual([node])

    // The default KillMode signals all processes of the unit.
    const stopped = peer.daemon.stop('SIGINT')
    process.kill(node, 'SIGINT')
    expect(await stopped).toBe(0)
  })

  it.each([
    ['MemoryDenyWriteExecute=yes', 'MemoryDenyWriteExecute=no'],
    ['LimitAS=1300000000', 'replace LimitAS='],
    ['SystemCallFilter=@system-service ~@aio', 'SystemCallErrorNumber=EPERM'],
    ['RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6', 'add AF_NETLINK to RestrictAddressFamilies=']
  ])('with %s fails with the line to change', async (line, advice) => {
    using directory = temporaryDirectory()
    const options = { env: { HOME: directory.path }, prefix: [...sandbox, line] }
    for (const [program, ...args] of [
      ['ipfs-cluster-service', 'daemon'],
      ['ipfs-cluster-follow', 'friends', 'run', '--embedded-ipfs', '--init', 'http://127.0.0.1:1']
    ]) {
      const { code, stdout, stderr } = await runProgram(join(OUR_BINS, program!), args, options)
      expect([code, stdout + stderr]).toEqual([1, expect.stringContaining(advice)])
    }
  })
})
