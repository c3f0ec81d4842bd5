/** Each kind of text file that users write, with a sample and the code that reads it. */
import { hash } from 'node:crypto'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { runHere } from '@ipfs-cluster/testing/service/run-here'
import { INVITATION_PREFIX, parseCid } from '@ipfs-cluster/api'
import { runProgram } from '@ipfs-cluster/cli-kit'
import type { FlagMap, Program } from '@ipfs-cluster/cli-kit'
import { loadIdentity, peerDirectory, readPeerstore } from '@ipfs-cluster/config'
import { program as ctl } from 'ipfs-cluster-ctl'
import { program as service } from 'ipfs-cluster-service'
import { parsePeerstore } from '../../packages/core/src/network/addresses/peerstore-file.ts'
import { ignoreRules } from '../../packages/ctl/src/add/ignore.ts'
import { listFile } from '../../packages/ctl/src/import/sources/file.ts'
import { openInput } from '../../packages/ctl/src/list/lines.ts'
import { readDefaults } from '../../packages/ctl/src/user-defaults.ts'
import { findInvitation } from '../../packages/daemon/src/invitation.ts'
import { readTlsFiles } from '../../packages/http/src/server/tls.ts'
import { readSwarmKey } from '../../packages/ipfs-node/src/network/swarm-key.ts'
import { DenyFile } from '../../packages/lib/denylist/src/deny-file.ts'
import { rootOfCid, rootOfName } from '../../packages/lib/denylist/src/subject.ts'
import { loadPlan } from '../../packages/simulator/src/batch/plan.ts'
import { createKeyFile, readKeyFile } from '../../packages/snapshots/src/format/key-file.ts'

const A = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
const B = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const TLS = join(import.meta.dirname, '../../packages/http/test/fixtures/tls')

export interface FileKind {
  /** A file in UTF-8 with LF. */
  readonly sample: string
  /** Returns what a program makes of a file. Throws its error or warning. */
  read(path: string): Promise<unknown>
}

/** @param home - an empty directory */
export async function fileKinds(home: string): Promise<Record<string, FileKind>> {
  const peer = peerDirectory(join(home, 'peer'))
  await runHere(['-c', peer.path, 'init', '--datastore', 'leveldb'], { CLUSTER_PEERNAME: 'café' })
  const textOf = (path: string): string => readFileSync(path, 'utf8')
  const config = textOf(peer.service)
  const { id } = JSON.parse(textOf(peer.identity)) as { id: string }
  const ioOf = (path?: string, write: (text: string) => void = () => {}): Parameters<typeof runProgram>[2] => ({
    env: { HOME: home },
    stdin: Readable.from(path === undefined ? [] : [readFileSync(path)]),
    stdout: { write },
    stderr: { write }
  })
  const run = async <G extends FlagMap>(program: Program<G>, words: string[], stdin?: string): Promise<string> => {
    let output = ''
    const io = ioOf(stdin, (text) => (output += text))
    if ((await runProgram(program, words, io)) !== 0) throw new Error(output)
    return output
  }
  const onPeer = (words: string[], content: string | Buffer = config, stdin?: string): Promise<string> => {
    writeFileSync(peer.service, content)
    return run(service, ['-c', peer.path, ...words], stdin)
  }
  const importing = async (words: string[], stdin?: string): Promise<string> => {
    await onPeer(['state', 'import', '--force', ...words], config, stdin)
    await onPeer(['state', 'export', '-f', join(home, 'export')])
    return textOf(join(home, 'export')).replace(/"timestamp":"[^"]*"/g, '')
  }
  const saving = async (words: string[], stdin?: string): Promise<string> => {
    const directory = join(home, '.config/ipfs-cluster-ctl')
    rmSync(directory, { recursive: true, force: true })
    await run(ctl, ['context', 'add', 'a', '--host', 'https://localhost:9094', ...words], stdin)
    return textOf(join(directory, 'contexts.json'))
  }
  /** Returns the bodies that a command sends. The peer has no policies, and otherwise responds with its version. */
  const sending = async (words: string[]): Promise<string> => {
    await using server = await cannedPeer((request) =>
      /policies$/.test(request) ? { stream: [] } : { document: { version: '1.1.6+ts.0' } }
    )
    const failure = await run(ctl, ['--host', server.host, ...words]).catch((error: unknown) => error)
    if (server.bodies.join('') === '') throw failure
    return server.bodies.join('')
  }
  const listing = (path: string, io: ReturnType<typeof ioOf>): Promise<string[][]> =>
    Array.fromAsync(listFile(openInput(path, io)), (each) => {
      if (each instanceof Error) throw each
      return [each.cid.toString(), each.mode, each.name]
    })
  const factors = '"replication_factor_min":-1,"replication_factor_max":-1'
  const state = `{"cid":"${A}","name":"café",${factors}}\n{"cid":"${B}","type":"pin","max_depth":0,${factors}}\n`
  const backup = `{"backup":{"format":1}}\n{"pin":{"cid":"${A}","name":"café"}}\n`
  return {
    'service.json': { sample: config, read: (path) => onPeer(['config', 'show'], readFileSync(path)) },
    'identity.json': { sample: textOf(peer.identity), read: async (path) => (await loadIdentity(path))?.id },
    'a remote configuration': {
      sample: config,
      async read(path) {
        await using server = await cannedPeer(() => (_, response) => void response.end(readFileSync(path)))
        return await onPeer(['config', 'show'], JSON.stringify({ source: `http://127.0.0.1:${server.port}/` })).then(
          (text) => text.replaceAll(`:${server.port}/`, '/')
        )
      }
    },
    'state import': { sample: state, read: (path) => importing([path]) },
    'state import from standard input': { sample: state, read: (path) => importing([], path) },
    'a password': {
      sample: 'pässword\n',
      read: (path) => onPeer(['access', 'init', '--password-file', path]).then(() => textOf(peer.service))
    },
    peerstore: {
      sample: `/ip4/10.0.0.1/tcp/9096/p2p/${id}\n/dns4/node2/tcp/9096/p2p/${id}\n`,
      async read(path) {
        const refuse = (problem: Error | string): never => {
          throw new Error(String(problem))
        }
        return parsePeerstore(await readPeerstore(path, refuse), refuse)
      }
    },
    'swarm.key': { sample: `/key/swarm/psk/1.0.0/\n/base16/\n${'a7'.repeat(32)}\n`, read: readSwarmKey },
    'a TLS certificate': {
      sample: textOf(join(TLS, 'cert.pem')),
      read: async (path) => (await readTlsFiles(path, join(TLS, 'key.pem'))).cert.toString().replace(/\s/g, '')
    },
    'a TLS key': {
      sample: textOf(join(TLS, 'key.pem')),
      read: async (path) => (await readTlsFiles(join(TLS, 'cert.pem'), path)).key.toString().replace(/\s/g, '')
    },
    'a CA': { sample: textOf(join(TLS, 'cert.pem')), read: (path) => saving(['--ca-file', path]) },
    'a token': { sample: 'token\n', read: (path) => saving(['--token', '-'], path) },
    'a key file': {
      sample: textOf((await createKeyFile(join(home, 'key.txt'))).path),
      read: async (path) => (await readKeyFile(path)).publicKeys
    },
    'an invitation': { sample: `${INVITATION_PREFIX}abc\n`, read: (path) => findInvitation(path, ioOf()) },
    'the defaults of ctl': { sample: '{\n  "host": "/dns4/café/tcp/9094"\n}\n', read: readDefaults },
    'a policy': {
      sample: '{\n  "replicas": { "min": 2, "max": 3 }\n}\n',
      read: (path) => sending(['policy', 'add', 'safe', '--file', path])
    },
    'a backup': {
      sample: `${backup}{"sha256":"${hash('sha256', backup)}"}\n`,
      read: (path) => sending(['backup', 'restore', path])
    },
    'a scenario': {
      sample: 'description: café\npeers: 5\nduration: 6m\n',
      read: (path) => loadPlan(path).then(({ description, runs }) => ({ description, runs }))
    },
    'a denylist': {
      sample: `version: 1\n---\n# takedowns\n/ipfs/${A}/café\n/ipns/example.org\n`,
      async read(path) {
        const file = new DenyFile(path)
        await file.refresh(new AbortController().signal)
        if (file.problem !== undefined) throw new Error(file.problem)
        return [file.match(rootOfCid(parseCid(A)), 'café'), file.match(rootOfName('example.org'), '')]
      }
    },
    'ignore rules': {
      sample: '# private\ncafé/\n*.key\n',
      async read(path) {
        const ignores = await ignoreRules({ ignore: [], 'ignore-rules-path': path }, [home], ioOf())
        return ['café/', 'a.key', 'index.html'].filter((each) => ignores?.(each, home))
      }
    },
    'a list of pins': { sample: `${A} direct café\n${B}\n`, read: (path) => listing(path, ioOf()) },
    'a list of pins in CSV': {
      sample: `cid,name,mode\n${A},"café,\nbar",direct\n${B},,\n`,
      read: (path) => listing('-', ioOf(path))
    }
  }
}
