import { sendJson, sendStream, serve, serveRaw } from '@ipfs-cluster/testing/client/server'
import { describe, expect, it } from '@jest/globals'
import { readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { needs } from '../../scripts/jest/needs.ts'
import { root } from '../../scripts/lib/project.ts'
import { rawCid } from '../harness/cids.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Program, runProgram } from '../harness/process.ts'
import type { Outcome } from '../harness/process.ts'

const PEM = join(root, 'packages/client/test/fixtures/tls.pem')
const pem = readFileSync(PEM, 'utf8')
const ADDED = { name: 'large', cid: rawCid('large').toString(), size: 1, allocations: [] }
const SIZE = 2 ** 29
const ENV = { IPFS_CLUSTER_CTL_FORM: 'node', SSL_CERT_FILE: PEM }

function sparseFile(directory: string): string {
  const path = join(directory, 'large')
  writeFileSync(path, '')
  truncateSync(path, SIZE)
  return path
}

// Bun has its own implementation of node:http, node:net and node:tls.
needs('bun', 'linux').describe('HTTP in ipfs-cluster-ctl', () => {
  describe.each([
    ['Bun', join(root, 'packages/ctl/dist/bin/ipfs-cluster-ctl')],
    ['Node', join(root, 'packages/ctl/bin/ipfs-cluster-ctl')]
  ])('on %s', (_, program) => {
    const ctlOnRuntime = (args: string[], env = {}): Promise<Outcome> =>
      runProgram(program, args, { env: { ...ENV, ...env } })

    it('prints the error in a trailer', async () => {
      await using server = await serve((_, response) =>
        sendStream(response, [], Buffer.from('no 世界').toString('latin1'))
      )
      const { stdout, stderr } = await ctlOnRuntime(['--host', server.host, 'pin', 'ls'])
      expect(stdout + stderr).toContain('no 世界')
    })

    it('verifies the certificate behind a proxy, unless that is disabled', async () => {
      await using server = await serve((_, response) => sendJson(response, { version: '9.9.9' }), pem)
      await using proxy = await serveRaw((socket) => {
        socket.write('HTTP/1.1 200 OK\r\n\r\n')
        socket
          .pipe(connect(server.port, '127.0.0.1'))
          .on('error', () => socket.destroy())
          .pipe(socket)
      })
      const env = { HTTPS_PROXY: `http://127.0.0.1:${proxy.port}` }
      const args = ['--host', '/ip4/192.0.2.1/tcp/9094', '--https', 'version']
      const { stdout, stderr } = await ctlOnRuntime(args, env)
      expect(stdout).toContain('tls: failed to verify certificate')
      expect(stderr).toMatch(/^error : .*\nhint: .*\n$/)
      expect(await ctlOnRuntime(['--no-check-certificate', ...args], env)).toMatchObject({ code: 0, stdout: '9.9.9\n' })
    })

    describe.each([
      ['HTTP', undefined, []],
      ['HTTPS', pem, ['--https']]
    ])('over %s', (_, tls, flags) => {
      it('prints results during an upload of 512 MiB, with bounded memory', async () => {
        using directory = temporaryDirectory()
        let received = 0
        let peak = Infinity
        await using server = await serve(async (request, response) => {
          // Like a Go peer, which gets a multipart upload.
          if (request.url?.startsWith('/add/missing') === true) return void response.writeHead(404).end()
          response.write(`${JSON.stringify(ADDED)}\n`)
          await add.waitFor(/added/)
          for await (const chunk of request) received += (chunk as Buffer).length
          peak = 1024 * Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${add.pid}/status`, 'utf8'))?.[1])
          response.end()
        }, tls)
        const add: Program = new Program(
          program,
          ['--host', server.host, ...flags, 'add', sparseFile(directory.path)],
          { env: ENV }
        )
        expect(await add.exited).toBe(0)
        expect(received).toBeGreaterThan(SIZE)
        expect(peak).toBeLessThan(SIZE / 2)
      })

      it.each([401, 413])('reports the status %i during an upload', async (code) => {
        using directory = temporaryDirectory()
        await using server = await serve((_, response) => {
          const body = JSON.stringify({ code, message: 'refused early' })
          response.writeHead(code, { 'content-type': 'application/json', 'content-length': body.length }).write(body)
        }, tls)
        const outcome = await ctlOnRuntime(['--host', server.host, ...flags, 'add', sparseFile(directory.path)])
        expect(outcome).toMatchObject({ code: 2, stdout: expect.stringContaining(`Code: ${code}`) })
      })
    })
  })
})
