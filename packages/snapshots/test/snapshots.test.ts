/** The public API, with a real peer. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { nodeClient } from '@ipfs-cluster/client/node'
import { ServedPeer } from '@ipfs-cluster/testing/http/access/served-peer'
import { removeDirectory, temporaryDirectory } from '@ipfs-cluster/testing/temp-directory'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { Encrypter } from 'age-encryption'
import { createKeyFile, openSnapshot, restoreSnapshot, writeSnapshot } from '../src/index.ts'
import type { KeyFile } from '../src/index.ts'
import { ReadCache } from '../src/tree/index.ts'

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
  writeFileSync(at('tree/file'), 'content')
})

afterEach(async () => {
  await client.close()
  await removeDirectory(directory)
})

it('restores the current version, and adds none for an unchanged source', async () => {
  const init = { alias: 'restored', source: at('tree'), keyFile }
  const cid = await writeSnapshot(client, init)
  expect(String(await writeSnapshot(client, init))).toBe(String(cid))
  await until(async () => (await client.aliases.get(init.alias)).cid !== undefined)
  await restoreSnapshot(client, { ...init, target: at('out') })
  expect(readFileSync(at('out/file'), 'utf8')).toBe('content')

  writeFileSync(at('out/file'), 'changed')
  const failures: unknown[] = []
  const onFailure = (path: string, error: unknown): void => void failures.push([path, error])
  await expect(restoreSnapshot(client, { ...init, target: at('out'), onFailure })).rejects.toMatchObject({
    code: 'ERR_CONFLICT'
  })
  expect(failures).toMatchObject([['file', { code: 'ERR_FILE_DIFFERS' }]])
})

it('refuses a version of another key or of another alias', async () => {
  const other = await createKeyFile(at('other.txt'))
  const cid = await writeSnapshot(client, {
    alias: 'shared',
    source: at('tree'),
    keyFile,
    recipients: other.publicKeys
  })
  for (const init of [
    { alias: 'shared', keyFile: other },
    { alias: 'other', keyFile }
  ])
    await expect(restoreSnapshot(client, { ...init, cid, target: at('out') })).rejects.toMatchObject({
      code: 'ERR_NOT_AUTHENTIC'
    })
})

it('drops a recipient, and changes the source, only on request', async () => {
  const { publicKeys } = await createKeyFile(at('recovery.txt'))
  const init = { alias: 'guarded', source: at('tree'), keyFile }
  await writeSnapshot(client, { ...init, recipients: publicKeys })
  await expect(writeSnapshot(client, init)).rejects.toMatchObject({ code: 'ERR_RECIPIENTS' })
  await writeSnapshot(client, { ...init, droppedRecipients: publicKeys })
  await expect(writeSnapshot(client, { ...init, source: at('key.txt') })).rejects.toMatchObject({
    code: 'ERR_OTHER_SOURCE'
  })
})

it('takes no empty path for the working directory', async () => {
  const init = { alias: 'empty-path', keyFile }
  await expect(writeSnapshot(client, { ...init, source: '' })).rejects.toThrow('the path of a source is empty')
  await expect(restoreSnapshot(client, { ...init, target: '' })).rejects.toThrow('the path of the target is empty')
})

it('gives the errors of its source their codes', async () => {
  mkdirSync(at('empty'))
  const stream = { name: 'dump', content: ReadableStream.from<Uint8Array>([]) }
  for (const [source, code] of [
    [at('empty'), 'ERR_EMPTY_SOURCE'],
    [stream, 'ERR_EMPTY_SOURCE'],
    [at('absent'), 'ERR_BAD_SOURCE']
  ] as const)
    await expect(writeSnapshot(client, { alias: 'failed', source, keyFile })).rejects.toMatchObject({ code })
})

it('reads ranges of an age file, but refuses one whose last chunk is empty, as the stream reader does', async () => {
  const encrypter = new Encrypter()
  encrypter.addRecipient(keyFile.publicKeys[0]!)
  const ciphertext = await encrypter.encrypt(Buffer.alloc(64 * 1024, 'abc'))
  async function find(bytes: Uint8Array) {
    writeFileSync(at('file.age'), bytes)
    const cid = await writeSnapshot(client, { source: at('file.age'), encrypt: false, archive: false })
    return (await openSnapshot(client, { cid, keyFile })).find([], new AbortController().signal, new ReadCache())
  }
  const file = await find(ciphertext)
  expect(file?.type === 'file' && String(Buffer.concat(await Array.fromAsync(file.read({ first: 1, last: 3 }))))).toBe(
    'bca'
  )
  await expect(find(Buffer.concat([ciphertext, Buffer.alloc(16)]))).rejects.toThrow('the last chunk is empty')
})
