import { afterAll, describe, expect, it } from '@jest/globals'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import type { AddressInfo, Server, Socket } from 'node:net'
import { join } from 'node:path'
import { needs } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Outcome } from '../harness/process.ts'
import { runProgram } from '../harness/process.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
const directory = temporaryDirectory()
afterAll(() => directory[Symbol.dispose]())

/** A server that does with each connection what it is told. */
async function serve(onSocket: (socket: Socket) => void): Promise<AsyncDisposable & { host: string }> {
  const sockets = new Set<Socket>()
  const server: Server = createServer((socket) => {
    sockets.add(socket.on('error', () => socket.destroy()))
    onSocket(socket)
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return {
    host: `/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}`,
    async [Symbol.asyncDispose]() {
      for (const socket of sockets) socket.destroy()
      await new Promise((resolve) => server.close(resolve))
    }
  }
}

function chunk(text: string): string {
  return `${text.length.toString(16)}\r\n${text}\r\n`
}

const HEAD = 'HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\ntrailer: X-Stream-Error\r\n\r\n'

describe('the built ipfs-cluster-ctl', () => {
  it('times out when a host accepts the connection but never responds', async () => {
    await using server = await serve((socket) => socket.resume())
    const { code, stdout } = await ctlWithoutPeer('--host', server.host, '--timeout', '1', 'id')
    expect(code).toBe(1)
    expect(stdout).toMatch(/^An error occurred:\n {2}Code: 0\n {2}Message: Get ".*\/id": context deadline exceeded\n$/)
  })

  it('prints partial results and times out on an endless list', async () => {
    await using server = await serve((socket) => {
      socket.once('data', () => socket.write(HEAD + chunk(`{"cid":"${CID}"}\n`)))
    })
    const { code, stdout, stderr } = await ctlWithoutPeer('--host', server.host, '--timeout', '1', 'pin', 'ls')
    expect(code).toBe(62)
    expect(stdout.startsWith(`${CID} | `)).toBe(true)
    expect(stderr).toContain('context deadline exceeded')
  })

  it('prints partial results and fails when the peer crashes mid-response', async () => {
    await using server = await serve((socket) => {
      socket.once('data', () => socket.write(HEAD + chunk(`{"cid":"${CID}"}\n{"cid":`), () => socket.destroy()))
    })
    const { code, stdout, stderr } = await ctlWithoutPeer('--host', server.host, 'pin', 'ls')
    expect(code).toBe(1)
    expect(stdout.startsWith(`${CID} | `)).toBe(true)
    expect(stdout.split('\n')).toHaveLength(2)
    expect(stderr).toMatch(/^error : unexpected EOF\n/)
  })

  needs('linux').it('fails when the disk is full', async () => {
    await using server = await serve((socket) => {
      socket.once('data', () => socket.end(`${HEAD}${chunk(`{"cid":"${CID}"}\n`)}0\r\n\r\n`))
    })
    const script = `"$0" --host ${server.host} pin ls >/dev/full; echo $?`
    const { stdout, stderr } = await runProgram('sh', ['-c', script, join(OUR_BINS, 'ipfs-cluster-ctl')], {
      env: { HOME: directory.path }
    })
    expect(stdout).toBe('1\n')
    expect(stderr).toContain('no space left on device')
    expect(stderr.split('\n').length).toBeLessThan(4)
  })

  it('reports a useful error when the working directory was deleted', async () => {
    const gone = join(directory.path, 'gone')
    mkdirSync(gone)
    const script = `cd "${gone}" && rmdir "${gone}" && "$0" --version; echo $?`
    const { stdout, stderr } = await runProgram('sh', ['-c', script, join(OUR_BINS, 'ipfs-cluster-ctl')], {
      env: { HOME: directory.path }
    })
    const isRun = /^ipfs-cluster-ctl version .*\n0\n$/.test(stdout)
    expect(isRun || /directory was deleted/.test(stderr)).toBe(true)
  })

  it('ignores files in the working directory', async () => {
    for (const name of ['.env', 'bunfig.toml', 'package.json', 'tsconfig.json']) {
      writeFileSync(join(directory.path, name), 'CLUSTER_CREDENTIALS=a:b\n{ nonsense')
    }
    const { code, stderr } = await ctlWithoutPeer('--debug', '--host', '/ip4/127.0.0.1/tcp/1', 'id')
    expect(code).toBe(1)
    expect(stderr).not.toMatch(/SSL|nonsense/)
  })

  it('saves per-user defaults', async () => {
    await using server = await serve((socket) => {
      socket.once('data', () => socket.end('HTTP/1.1 200 OK\r\ncontent-length: 16\r\n\r\n{"version":"v1"}'))
    })
    expect(await ctlWithoutPeer('context', 'defaults', 'host', server.host)).toEqual({
      code: 0,
      stdout: '',
      stderr: ''
    })
    expect(await ctlWithoutPeer('version')).toMatchObject({ code: 0, stdout: 'v1\n' })
    expect(readFileSync(join(directory.path, '.config/ipfs-cluster-ctl/config.json'), 'utf8')).toContain(server.host)
  })

  it('prints a table', async () => {
    await using server = await serve((socket) => {
      socket.once('data', () => socket.end('HTTP/1.1 200 OK\r\ncontent-length: 16\r\n\r\n{"version":"v1"}'))
    })
    const outcome = await ctlWithoutPeer('--host', server.host, '--enc', 'table', 'version')
    expect(outcome).toEqual({ code: 0, stdout: 'v1\n', stderr: '' })
  })

  async function ctlWithoutPeer(...args: string[]): Promise<Outcome> {
    return runProgram(join(OUR_BINS, 'ipfs-cluster-ctl'), args, { env: { HOME: directory.path }, cwd: directory.path })
  }
})
