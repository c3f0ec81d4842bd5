/** `alias serve` with a real WebDAV client. */
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { shell } from '../cli/encryption.shared.ts'
import { TestCluster } from '../harness/cluster.ts'
import type { Peer } from '../harness/peer.ts'
import { Program } from '../harness/process.ts'

/** The launcher, which selects the form of ctl. */
const CTL = join(import.meta.dirname, '../../packages/ctl/bin/ipfs-cluster-ctl')

needs('bash', 'bun', 'rclone').describe('rclone', () => {
  const cluster = new TestCluster()
  let peer: Peer
  /** Position of a byte that the relay inverts in each response. */
  /** The number of bytes that still pass, over all connections, before one is damaged. */
  let intactBytes = Infinity

  const relay = createServer((socket) => {
    const upstream = connect(peer.restPort, '127.0.0.1')
    upstream.on('data', (bytes: Buffer) => {
      if (intactBytes >= 0 && intactBytes < bytes.length) bytes[intactBytes]! ^= 0xff
      intactBytes -= bytes.length
    })
    socket.pipe(upstream).pipe(socket)
    socket.on('error', () => {}).on('close', () => upstream.destroy())
    upstream.on('error', () => socket.destroy())
  })

  beforeAll(async () => {
    peer = await cluster.add(undefined, { ipfsPort: undefined })
    await once(relay.listen(0, '127.0.0.1'), 'listening')
    await shell(
      peer,
      `$CTL key add
      mkdir -p home/notes home/empty
      head -c 9000000 /dev/urandom > home/large
      echo 'Buy milk' > 'home/notes/to do & <é>%.txt'
      $CTL add --archive --encrypt --alias home --wait home
      cp -a home old
      head -c 70000 /dev/urandom > home/large
      echo new > home/new
      $CTL add --archive --encrypt --alias home --allow-shrink --wait home`
    )
  })

  afterAll(async () => {
    relay.close()
    await cluster[Symbol.asyncDispose]()
  })

  it.each(['bun', 'node'])('reads an encrypted alias from ctl on %s', async (form) => {
    intactBytes = Infinity
    const host = `/ip4/127.0.0.1/tcp/${(relay.address() as AddressInfo).port}`
    const args = ['--host', host, 'alias', 'serve', 'home', '--all-versions']
    // Each run gets a new home directory, because only a machine without a record of the alias prints its date.
    const env = { HOME: join(peer.directory, `home-${form}`), CLUSTER_KEY_FILE: 'key.txt', IPFS_CLUSTER_CTL_FORM: form }
    const server = new Program(CTL, args, { cwd: peer.directory, env })
    await using stack = new AsyncDisposableStack()
    stack.defer(async () => void (await server.stop('SIGKILL')))
    await server.waitFor(/Ctrl-C/)
    const [login, password, example] = server.stdout.match(/^ {2}.*/gm) ?? []
    const run = (script = ''): Promise<string> =>
      shell(peer, `rclone() { ${pathOf('rclone')} "$@"; }\n${login}\n${password}\n${script}`)

    const [old, current] = (await run(example)).split('\n').toSorted()
    expect([old, current]).toEqual([expect.stringMatching(/Z_1-\w+\/$/), expect.stringMatching(/Z_2-\w+\/$/)])
    expect((await run(`rclone lsf -R --format ps --files-only :webdav:${current}`)).split('\n').toSorted()).toEqual([
      'large;70000',
      'new;4',
      'notes/to do & <é>%.txt;9'
    ])

    const copy = `rclone copy --retries 1 --low-level-retries 1 --create-empty-src-dirs :webdav:${old}`
    await run(`${copy} ${form}; diff -r old ${form}`)
    // Several ranges at once.
    await run(`${copy} ${form}-parts --multi-thread-cutoff 1M; diff -r old ${form}-parts`)
    await run(`rclone cat --offset 5000001 --count 200000 :webdav:${old}large > range
      cmp range <(tail -c +5000002 old/large | head -c 200000)`)
    await expect(run(`rclone deletefile --retries 1 :webdav:${current}new`)).rejects.toThrow('read-only')

    expect(server.stderr).toMatch(/^This snapshot is from \S+\n$/)

    intactBytes = 5_000_000
    await expect(run(`rclone cat --retries 1 --low-level-retries 1 :webdav:${old}large > damaged`)).rejects.toThrow(
      'unexpected EOF'
    )
    await server.waitFor(/^warning: cannot serve .*large: /m)
    expect(await server.stop('SIGINT')).toBe(0)
  })
})
