import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from 'node:tls'
import { open } from '@ipfs-cluster/testing/http/raw-client'
import { serve, until } from '@ipfs-cluster/testing/http/serve'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { tlsReloader } from '../../src/server/tls.ts'
import type { TlsFiles } from '../../src/server/tls.ts'

const fixture = (name: string): Buffer => readFileSync(join(import.meta.dirname, '../fixtures/tls', name))
const FIRST = { cert: fixture('cert.pem'), key: fixture('key.pem') }
const RENEWED = { cert: fixture('renewed-cert.pem'), key: fixture('renewed-key.pem') }
const RSA_KEY = Buffer.from(
  generateKeyPairSync('rsa', { modulusLength: 1024 }).privateKey.export({ type: 'pkcs8', format: 'pem' })
)

describe('a TLS certificate', () => {
  let directory: string
  let certFile: string
  let keyFile: string

  /** Replaces the files as Kubernetes does in the volume of a Secret. */
  function install({ cert, key }: TlsFiles): void {
    const version = join(directory, crypto.randomUUID())
    mkdirSync(version)
    writeFileSync(join(version, 'cert'), cert)
    writeFileSync(join(version, 'key'), key)
    symlinkSync(version, join(directory, 'next'))
    renameSync(join(directory, 'next'), join(directory, 'data'))
  }

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'tls-'))
    certFile = join(directory, 'data/cert')
    keyFile = join(directory, 'data/key')
    install(FIRST)
  })
  afterEach(() => rmSync(directory, { recursive: true }))

  it('is served without a restart after it was renewed', async () => {
    const { logger, lines } = memoryLogger()
    await using served = await serve({ sslCertFile: certFile, sslKeyFile: keyFile }, logger)
    install(RENEWED)
    await until(() => lines.some((line) => line.startsWith('reloaded')))
    const socket = connect({ ...served.target, rejectUnauthorized: false })
    await once(socket, 'secureConnect')
    expect(socket.getPeerCertificate().subject.CN).toBe('renewed')
    socket.destroy()
  })

  it.each<[string, TlsFiles]>([
    ['half written', { ...RENEWED, cert: RENEWED.cert.subarray(0, 200) }],
    ['renewed before its key', { ...FIRST, cert: RENEWED.cert }],
    ['renewed after its key', { ...FIRST, key: RENEWED.key }],
    ['empty', { cert: Buffer.alloc(0), key: Buffer.alloc(0) }],
    ['paired with a key of another algorithm', { ...RENEWED, key: RSA_KEY }],
    ['paired with another key', { ...FIRST, key: RSA_KEY }]
  ])('that is %s is logged once, and not used', async (_name, broken) => {
    const { logger, lines } = memoryLogger()
    const used: TlsFiles[] = []
    const log = logger.forComponent('api')
    const task = tlsReloader({
      certFile,
      keyFile,
      current: FIRST,
      log,
      interval: 1,
      onChange: (files) => used.push(files)
    })
    task.start()
    await using _stop = { [Symbol.asyncDispose]: () => task.stop() }
    install(broken)
    await until(() => lines.length > 0)
    // More reads, which must log nothing.
    await delay(30)
    install(RENEWED)
    await until(() => used.length > 0)
    expect(used).toEqual([RENEWED])
    expect(lines).toEqual([expect.stringContaining('cannot reload'), expect.stringContaining('reloaded')])
  })
})

it.each([
  ['plain HTTP to a TLS port', true, 'HTTP request to an HTTPS server'],
  ['too many headers', false, '431 Request Header Fields Too Large']
])('does not reset an upload that it refuses for %s', async (_reason, hasTls, response) => {
  const [sslCertFile, sslKeyFile] = ['cert', 'key'].map((name) =>
    join(import.meta.dirname, `../fixtures/tls/${name}.pem`)
  )
  await using served = await serve(hasTls ? { sslCertFile, sslKeyFile } : {})
  const socket = open(served.target).on('error', () => {})
  const body = Buffer.alloc(16 << 20)
  socket.write(`POST /add HTTP/1.1\r\nHost: a\r\nX: ${'a'.repeat(9000)}\r\nContent-Length: ${body.length}\r\n\r\n`)
  expect(await new Promise((resolve) => socket.write(body, resolve))).toBeFalsy()
  expect(Buffer.concat(await socket.toArray()).toString()).toContain(response)
})
