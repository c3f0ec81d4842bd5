/**
 * `node -C @ipfs-cluster/source e2e/formats/freeze.ts [NAME]`: adds the fixtures of this main, written by the built
 * programs. NAME is their directory, by default the ID of the current commit.
 *
 * With `--types`, it only adds the new fields of the stored types.
 */
import { hash } from 'node:crypto'
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { Time } from '@ipfs-cluster/api'
import { levelDatastore } from '@ipfs-cluster/datastore'
import { nullLogger } from '@ipfs-cluster/runtime'
import {
  ACCEPTED_LOSSES,
  blockId,
  FOLLOW_FAILURES,
  IDENTITIES,
  Records
} from '../../packages/core/src/consensus/records/index.ts'
import { REMOVED_ALIASES } from '../../packages/core/src/legacy/aliases.ts'
import { listNewFrozenFiles } from '../../scripts/lib/frozen-files.ts'
import { git } from '../../scripts/lib/git.ts'
import { failWith, root } from '../../scripts/lib/project.ts'
import { packDirectory } from '../../scripts/lib/tar.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { LONG_TRASH_RETENTION, NO_REPAIR } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'
import { CODED_CONTENT, FROZEN } from './frozen.ts'
import type { Facts } from './frozen.ts'
import { RECORD_KINDS, storedNames } from './stored-names.ts'
import { breakingChanges, FROZEN_TYPES, frozenLines, linesOf, storedTypes } from './stored-types.ts'

const PASSWORD = 'frozen'
const CENTURY = '870000h'

/** One for each shard of the erasure-coded pin. */
const PEERS = { crdt: 3, raft: 1 }

const { values, positionals } = parseArgs({ allowPositionals: true, options: { types: { type: 'boolean' } } })
freezeTypes()
if (values.types !== true) await freezeMain(join(FROZEN, positionals[0] ?? git('rev-parse', '--short=9', 'HEAD')))
for (const path of listNewFrozenFiles(root)) process.stdout.write(`Added ${path}\n`)

function freezeTypes(): void {
  const problems = breakingChanges(storedTypes(), frozenLines())
  if (problems.length > 0) failWith(problems.join('\n'))
  const added = [...new Set(linesOf(storedTypes())).difference(new Set(frozenLines()))]
  const text = `${added.sort().join('\n')}\n`
  // Two branches that add fields write different files.
  if (added.length > 0) writeFileSync(join(FROZEN_TYPES, `${hash('sha256', text).slice(0, 8)}.txt`), text)
}

async function freezeMain(target: string): Promise<void> {
  if (existsSync(target)) failWith(`${target} exists. Frozen fixtures never change, so choose another name`)
  // A failed run must leave nothing among the frozen files.
  using draft = temporaryDirectory()
  writeFileSync(join(draft.path, 'names.txt'), `${storedNames().join('\n')}\n`)
  for (const consensus of ['raft', 'crdt'] as const) await freeze(consensus, draft.path)
  mkdirSync(target)
  cpSync(draft.path, target, { recursive: true })
}

async function freeze(consensus: keyof typeof PEERS, draft: string): Promise<void> {
  await using cluster = new TestCluster({ env: { ...NO_REPAIR, ...LONG_TRASH_RETENTION } })
  for (let i = 0; i < PEERS[consensus]; i++)
    await cluster.add(OUR_BINS, { ipfsPort: undefined, init: ['--consensus', consensus] })
  await cluster.settled()
  const first = cluster.at(0)
  const facts = { secret: cluster.secret, password: PASSWORD, ...(await fill(first, consensus === 'crdt')) }
  writeFileSync(join(draft, `${consensus}.json`), `${JSON.stringify(facts, undefined, 2)}\n`)
  if (consensus === 'crdt') await ctl(first, `backup export ${join(draft, 'backup.jsonl')}`)
  await first.stop()
  await first.service(['access', 'init', '--password-file', '-'], PASSWORD)
  await first.start()
  for (const peer of cluster.peers) await until(async () => (await fetch(`${peer.rest}/id`)).status === 401)
  await Promise.all(cluster.peers.map((peer) => peer.stop()))
  const records = await completeRecords(first)
  if (consensus === 'crdt') writeFileSync(join(draft, 'records.tsv'), records.join(''))

  using copy = temporaryDirectory()
  const directory = join(copy.path, consensus)
  // These have the ports and the paths of this run.
  const filter = (path: string): boolean => !/\/(peerstore|run|api|LOG|LOG\.old|.*audit.*)$/.test(path)
  for (const [i, peer] of cluster.peers.entries())
    cpSync(join(peer.directory, 'peer'), join(directory, `peer${i}`), { recursive: true, filter })
  await packDirectory(directory, join(draft, `${consensus}.tar.gz`), 0)
}

/** Creates every kind of record that a client can cause here. */
async function fill(peer: Peer, hasCodedPin: boolean): Promise<Omit<Facts, 'secret' | 'password'>> {
  const admin = (line: string): Promise<string> => ctl(peer, line)
  const as = (token: string, line: string): Promise<string> => ctl(peer, `--token ${token} ${line}`)
  const file = (content: string): string => {
    writeFileSync(join(peer.directory, 'file'), content)
    return join(peer.directory, 'file')
  }
  const add = (content: string, flags = ''): string => `add -Q --wait --cid-version 1 ${flags} ${file(content)}`
  const tokenOf = (user: string): Promise<string> => admin(`token add --user ${user}`)

  const coded = hasCodedPin ? await admin(add(CODED_CONTENT, '--data-shards 2 --parity-shards 1')) : undefined
  await admin(`policy add everywhere --rmin 1 --rmax 4 --default`)
  for (const user of ['alice --max-bytes 1GB', 'bob', 'carol', 'dave --role admin', 'frank --role admin'])
    await admin(`user add ${user}`)
  await admin('user set bob --role viewer')
  const valid = { alice: await tokenOf('alice'), bob: await tokenOf('bob') }
  const token = await tokenOf('alice')
  const family = await tokenOf('carol')
  const user = await tokenOf('dave')
  const creator = await as(user, 'token add --user bob')
  await admin(`token rm ${token}`)
  await admin('token rm --all-of carol')
  await admin('user rm --revoke dave')

  const plain = await admin(add('plain', '--name plain --metadata color=blue'))
  const claimed = await admin(add('claimed', `--expire-in ${CENTURY}`))
  await as(valid.alice, add('claimed'))
  for (const content of ['first', 'second', 'third']) await as(valid.alice, add(content, '--alias site --keep 3'))
  await as(valid.alice, 'alias rm site@1')
  for (const line of ['site bob', 'site carol', '--cancel site carol']) await as(valid.alice, `alias share ${line}`)
  const ipns = await as(valid.alice, 'alias publish site')
  for (const line of ['key add', 'key publish']) await as(valid.alice, line)
  await as(valid.alice, `alias put --encrypt --wait home/notes/secret.txt ${file('secret')}`)
  const released = await as(valid.alice, add('only once', '--alias gone'))
  await as(valid.alice, 'alias rm --force gone')

  const trashed = await admin(add('trashed'))
  const denied = await admin(add('denied'))
  await admin(`pin rm --wait ${trashed}`)
  await admin(`denylist add ${denied}`)
  await admin('webhook add --name frozen --events pin:failed http://127.0.0.1:1/')
  await as(await tokenOf('frank'), `peers set --trust --tag region=eu ${peer.id}`)
  const invitation = /icj_[\w-]+/.exec(await admin(`peers invite --address /dns4/peer.example/tcp/9096`))?.[0] ?? ''
  // A controller records the release of that content, and then gives its pin an expiry time.
  await until(async () => !(await admin(`pin ls ${released}`)).includes('Exp: ∞'))
  const key = readFileSync(join(peer.directory, '.config/ipfs-cluster-ctl/key.txt'), 'utf8')
  const cids = { plain, claimed, trashed, denied, ...(coded && { coded }) }
  return { valid, revoked: { token, family, creator, user }, cids, ipns, key, invitation }
}

/** Adds the records that need an identity provider, a failing DNS server or a lost block. @returns all records, as lines */
async function completeRecords(peer: Peer): Promise<string[]> {
  const datastore = levelDatastore({ location: join(peer.directory, 'peer/records') })
  const records = new Records({ datastore, logger: nullLogger })
  await datastore.open()
  await records.start()
  const lost = rawCid('lost')
  await records.change([
    ACCEPTED_LOSSES.put(blockId(lost), { cid: lost, created: Time.now() }),
    IDENTITIES.put('0'.repeat(64), { issuer: 'https://id.example', subject: 'erin', user: 'erin+00000000' }),
    FOLLOW_FAILURES.put('alice:site', { version: '1-000000', error: 'no such host' })
  ])
  const lines: string[] = []
  for (const kind of RECORD_KINDS.filter((each) => each !== REMOVED_ALIASES)) {
    const entries = (await Array.fromAsync(records.entries(kind))).flat()
    if (entries.length === 0) throw new Error(`the fixture has no record ${kind.prefix} Create one in fill()`)
    lines.push(...entries.map(({ key, value }) => `${key}\t${Buffer.from(value).toString()}\n`))
  }
  await records.stop()
  await datastore.close()
  return lines
}
