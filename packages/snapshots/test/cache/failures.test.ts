/** Snapshots with a real peer, while the statements of the cache fail. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { StatementSync } from 'node:sqlite'
import { nodeClient } from '@ipfs-cluster/client/node'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { isRacy } from '../../src/cache/stamp.ts'
import { createKeyFile, writeSnapshot } from '../../src/index.ts'
import type { KeyFile } from '../../src/index.ts'

const peer = new ServedPeer({ disk: {}, tags: { tags: { group: 'default' } } })

let directory = ''
let client: ReturnType<typeof nodeClient>
let keyFile: KeyFile

const at = (path: string): string => join(directory, path)

beforeEach(async () => {
  directory = await temporaryDirectory()
  const host = `/ip4/127.0.0.1/tcp/${new URL(peer.root.url('rest')).port}`
  client = nodeClient({ hosts: [host], auth: { username: 'root', password: 'secret' } })
  keyFile = await createKeyFile(at('key.txt'))
  mkdirSync(at('tree'))
  writeFileSync(at('tree/large'), randomBytes(200_000))
  writeFileSync(at('tree/small'), 'content')
  await until(() => !isRacy(statSync(at('tree/small'), { bigint: true }), Date.now()))
})

afterEach(async () => {
  jest.restoreAllMocks()
  await client.close()
  await removeDirectory(directory)
})

/** Runs the job. @param failing - the numbers of the statements that fail, from 1 */
async function run(alias: string, ...failing: number[]): Promise<{ cid: string; warnings: string[] }> {
  const original = StatementSync.prototype.all
  let count = 0
  const spy = jest.spyOn(StatementSync.prototype, 'all').mockImplementation(function (this: StatementSync, ...values) {
    count++
    if (failing.includes(count)) throw new Error('disk I/O error')
    return original.apply(this, values)
  })
  const warnings: string[] = []
  const init = { alias, source: at('tree'), keyFile, cacheDirectory: at('cache') }
  const cid = await writeSnapshot(client, { ...init, onWarning: (text) => warnings.push(text) })
  spy.mockRestore()
  return { cid: String(cid), warnings }
}

const WARNING = expect.stringMatching(/^cannot use the cache in .*: disk I\/O error\. .*XDG_CACHE_HOME/)

it.each(['empty', 'filled'])(
  'warns once and keeps the version, whichever statement of a cache fails that is %s',
  async (state) => {
    const { cid } = await run(state)
    let statement = 1
    for (; ; statement++) {
      if (state === 'empty') rmSync(at('cache'), { recursive: true })
      else await run(state)
      const outcome = await run(state, statement)
      if (outcome.cid === cid && outcome.warnings.length === 0) break
      expect({ statement, ...outcome }).toEqual({ statement, cid, warnings: [WARNING] })
    }
    expect(statement).toBeGreaterThan(10)
  },
  120_000
)

it('keeps the version if the temporary directory fails too', async () => {
  const { cid } = await run('twice')
  expect(await run('twice', 5, 12)).toEqual({ cid, warnings: [WARNING] })
})
