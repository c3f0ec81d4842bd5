import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { ctl } from '../../e2e/harness/peer.ts'
import type { Peer } from '../../e2e/harness/peer.ts'
import { Program, runProgram } from '../../e2e/harness/process.ts'
import type { Scenario } from '../lib/scenario.ts'
import { ipfs, post, Stack } from '../lib/stack.ts'
import { formOf } from '../scenarios/content.ts'
import { AS_SHIPPED, call, poll, succeed } from './calls.ts'
import { startThree } from './content.ts'
import { Sources } from './sources.ts'
import { Stopwatch } from './stopwatch.ts'

/** At size 1: the versions of a site, and the files of a snapshot. */
const AMOUNTS = { versions: 40, files: 500 }

/** Aliases with many versions, snapshots and WebDAV, on three peers with three replicas. Needs rclone. */
export const widthAliases: Scenario = {
  name: 'width-aliases',
  hasDefaultSafeguards: true,
  async run(context) {
    const watch = new Stopwatch(context)
    if (!watch.isOurs) return []
    using sources = new Sources(context.width.isRealContent)
    await using stack = await startThree(new Stack(context, 0, AS_SHIPPED), watch)
    const { peers } = stack.cluster
    const peer = stack.cluster.at(0)
    await ctl(peer, 'key add')
    for (const [i, size] of context.width.sizes.entries()) {
      watch.size = size
      await site(watch, peers, `site-${i}`, sources)
      for (const form of ['plain', 'encrypted'] as const) await snapshots(watch, peer, form, `${form}-${i}`, sources)
    }
    // A peer that is killed leaves no profile.
    await Promise.all(peers.map((each) => each.stop()))
    return watch.figures
  }
}

async function site(watch: Stopwatch, peers: readonly Peer[], alias: string, sources: Sources): Promise<void> {
  const [peer] = peers
  if (peer === undefined) throw new RangeError('the cluster has no peers')
  const versions = Math.max(2, Math.round(AMOUNTS.versions * watch.size))
  await watch.step('REST POST /add?alias: all versions', async () => {
    for (let i = 0; i < versions; i++) {
      const files = formOf([
        ['site', undefined],
        ['site/index.html', Buffer.from(`${alias} ${i}`)]
      ])
      const added = await post(`${peer.rest}/add?stream-channels=false&alias=${alias}&keep=${versions}`, files)
      const cid = (JSON.parse(added) as { cid: string }[]).at(-1)?.cid
      for (const each of peers) await poll(() => ipfs(each, `pin/ls?type=recursive&arg=${cid}`))
    }
  })
  const source = sources.tree(20)
  const deploy = (): Promise<string> => ctl(peer, `add -r -Q --wait --alias ${alias} ${change(source)}`)
  await watch.step('ctl add -r --wait --alias NAME', deploy)
  for (const command of [
    'alias ls',
    'alias show NAME',
    'alias diff NAME',
    'ls @NAME',
    'get -o - @NAME/changed.txt',
    'alias rollback --wait NAME'
  ])
    await watch.row(`ctl ${command}`, () => ctl(peer, command.replace('NAME', alias)))
  await watch.row('REST GET /aliases/NAME', () => call(`GET ${peer.rest}/aliases/${alias}`))
  if (!watch.wants('rclone lsf: all versions')) return
  await using webdav = await serve(peer, '--all-versions', alias)
  await watch.row('rclone lsf: all versions', () => webdav.rclone('lsf', ':webdav:'), { isOnce: true })
}

async function snapshots(
  watch: Stopwatch,
  peer: Peer,
  form: 'plain' | 'encrypted',
  alias: string,
  sources: Sources
): Promise<void> {
  const source = sources.tree(Math.round(AMOUNTS.files * watch.size))
  const encrypt = form === 'encrypted' ? '--encrypt' : ''
  const once = (name: string, action: () => Promise<unknown>): Promise<void> =>
    watch.row(`${name}: ${form}`, action, { isOnce: true })
  const save = (): Promise<string> => ctl(peer, `add --archive -Q --wait ${encrypt} --alias ${alias} ${source}`)
  await watch.step(`ctl add --archive, first run: ${form}`, save)
  await once('ctl add --archive, unchanged', save)
  change(source)
  await watch.step(`ctl add --archive, one file changed: ${form}`, save)
  for (const command of ['alias diff NAME', 'get -o - @NAME/changed.txt'])
    await watch.row(`ctl ${command}: ${form}`, () => ctl(peer, command.replace('NAME', alias)))
  const target = sources.path()
  for (const name of ['ctl get --archive', 'ctl get --archive again'])
    await once(name, () => ctl(peer, `get --archive -o ${target} @${alias}`))
  await once('ctl alias put', () => ctl(peer, `alias put --wait ${encrypt} ${alias}/put.txt ${sources.file(1000)}`))
  if (!watch.wants(`rclone ls: ${form}`, `rclone copy: ${form}`)) return
  // Each row has its own server, whose cache is empty.
  for (const words of [
    ['ls', ':webdav:'],
    ['copy', ':webdav:', sources.path()]
  ]) {
    await using webdav = await serve(peer, alias)
    await once(`rclone ${words[0]}`, () => webdav.rclone(...words))
  }
}

function change(directory: string): string {
  appendFileSync(join(directory, 'changed.txt'), 'changed\n')
  return directory
}

interface Webdav extends AsyncDisposable {
  rclone(...words: string[]): Promise<string>
}

async function serve(peer: Peer, ...words: string[]): Promise<Webdav> {
  const args = ['--host', `/ip4/127.0.0.1/tcp/${peer.restPort}`, 'alias', 'serve', ...words]
  const server = new Program(join(peer.bins, 'ipfs-cluster-ctl'), args, { env: peer.env })
  await server.waitFor(/Ctrl-C/)
  const [url = '', user = '', password = ''] = server.stdout.split('\n').map((line) => line.split(/ +/)[1])
  const env = {
    HOME: peer.directory,
    RCLONE_WEBDAV_URL: url,
    RCLONE_WEBDAV_USER: user,
    RCLONE_WEBDAV_PASS: await succeed(runProgram('rclone', ['obscure', '-'], { stdin: password })),
    // By default, rclone sends at most 100 requests a second.
    RCLONE_WEBDAV_PACER_MIN_SLEEP: '0s'
  }
  return {
    rclone: (...command) => succeed(runProgram('rclone', command, { env })),
    [Symbol.asyncDispose]: async () => void (await server.stop())
  }
}
