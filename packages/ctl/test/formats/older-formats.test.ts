/** Damaged and forged directories in the formats of earlier releases. `nightly-job.test.ts` has their real data. */
import { randomBytes, randomUUID } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { MANIFEST_NAME, parseCid } from '@ipfs-cluster/api'
import { ReadCache } from '@ipfs-cluster/snapshots/tree'
import { beforeEach, describe, expect, it } from '@jest/globals'
import { openSnapshot, readKeyFile } from '../../../snapshots/src/index.ts'
import { EncryptedContent } from '../encrypted-content.ts'
import { OlderFormats } from '../older-formats.ts'
import { corrupting, ServedContent } from '../served-content.ts'
import { connect } from '../trust/drivers.ts'
import { Machine, outcome } from '../trust/machine.ts'

const served = new ServedContent()
const encrypted = new EncryptedContent(served)
const older = new OlderFormats(served)

let alias = ''
let machine: Machine

beforeEach(async () => {
  alias = `a${randomUUID()}`
  machine = new Machine(served, '', alias)
  await machine.succeed('key add')
})

const point = (root: string): Promise<string> => served.outputOf(['alias', 'set', '--wait', alias, root])

describe.each(['manifest', 'format1'] as const)('a directory of whole files (%s)', (format) => {
  it.each([
    ['another hash', /\t[0-9a-f]{64}\te/, `\t${'1'.repeat(64)}\te`],
    ['a smaller size', '\t-\t7\t', '\t-\t6\t'],
    ['a larger size', '\t-\t7\t', '\t-\t8\t'],
    ['a missing age file', '\teeee', '\tdeee'],
    ['a path outside of the root', /file\n$/, '../file\n'],
    ['an absolute path', /(\.\/)?file\n$/, '/file\n'],
    ['a repeated path', /file\t.*\n$/, '$&$&']
  ])('saves no file of a row with %s', async (_, text, replacement) => {
    const root = await older[format]({ content: 'content', edit: (rows) => rows.replace(text, replacement) })
    expect((await machine.run(`get -o ~/out/copy ${root}`)).status).not.toBe(0)
    expect(machine.files('out')).toEqual({})
  })

  it('continues after a damaged file', async () => {
    const edit = (text: string): string =>
      text.replace(/file\t.*\n$/, (row) => row.replace('\t-\t7\t', '\t-\t6\t') + row.replace(/\n$/, '2\n'))
    const root = await older[format]({ content: 'content', edit })
    expect(await machine.run(`get -o ~/out ${root}`)).toMatchObject(outcome(5, 'does not have the size'))
    expect(machine.files('out')).toEqual({ file2: 'content' })
  })

  it('reads ranges, and resumes a large file', async () => {
    const content = randomBytes(3 << 20).toString('hex')
    const root = await older[format]({ content })
    await using client = connect(served, { name: 'root' })
    const tree = await openSnapshot(client, { cid: parseCid(root), keyFile: await readKeyFile(machine.keyFile) })
    const file = await tree.find(['file'], new AbortController().signal, new ReadCache())
    if (file?.type !== 'file') throw new Error('the file is missing')
    expect(String(await buffer(file.read({ first: 65_000, last: 300_000 })))).toBe(content.slice(65_000, 300_001))

    served.tamper = (body) => (body.length > 5 << 20 ? body.subarray(0, 5 << 20) : body)
    expect((await machine.run(`get -o ~/out ${root}`)).status).not.toBe(0)
    served.tamper = (body) => body
    await machine.succeed(`get -o ~/out ${root}`)
    expect(served.traffic.requests.some((url) => /offset=\d{7}/.test(url))).toBe(true)
    expect(machine.files('out').file === content).toBe(true)
  })
})

describe('a directory with a manifest', () => {
  it('is not saved as ciphertext if its manifest is damaged', async () => {
    const root = await older.manifest({ content: 'content' })
    served.tamper = corrupting(await encrypted.ciphertext(`${root}/${MANIFEST_NAME}`))
    expect((await machine.run(`get -o ~/out ${root}`)).status).toBe(2)
    expect(existsSync(machine.at('out'))).toBe(false)
  })

  it('is saved as ciphertext on request', async () => {
    await machine.succeed(`get --no-decrypt -o ~/out ${await older.manifest({ content: 'content' })}`)
    expect(readdirSync(machine.at('out'))).toContain(MANIFEST_NAME)
  })

  it.each<Record<string, string>>([
    { [MANIFEST_NAME]: 'text' },
    { [MANIFEST_NAME]: 'age-encryption.org/v1\n', other: 'text' }
  ])('is plain with the entries %j', async (files) => {
    machine.write(files)
    await machine.succeed(`get -o ~/out ${await machine.succeed('add -r -Q ~/tree')}`)
    expect(machine.files('out')).toEqual(files)
  })
})

describe('a directory in format 1', () => {
  it('is refused as another alias although it is authentic', async () => {
    await point(await older.format1({ content: 'private', header: { alias: 'other' }, writer: encrypted.identity }))
    expect(await machine.run('get --allow-unauthenticated -o ~/out @NAME')).toMatchObject(outcome(1, 'another alias'))
  })

  it('reads no private page below an index that the holder of a second key has written', async () => {
    await machine.succeed('key add --key-file ~/shared.key')
    const teammate = new EncryptedContent(served, machine.at('shared.key')).identity
    writeFileSync(machine.at('both.key'), `${readFileSync(machine.keyFile, 'utf8')}${teammate}\n`)
    await point(await older.format1({ content: 'private', header: { alias }, writer: teammate }, teammate))
    expect((await machine.run('get --key-file ~/both.key -o ~/out @NAME')).status).not.toBe(0)
    expect(machine.files('out')).toEqual({})
  })

  it('does not keep the key of a user whom the job names, once that user is dropped', async () => {
    const carol = await served.peer.user()
    const key = await machine.succeed('key add --key-file ~/carol.key')
    await carol.rest(`PUT /users/${carol.name}/keys`, { keys: [key] })
    await machine.succeed(`key trust ${carol.name} ${key}`)
    const recipients = [{ key, role: 'named' }]
    const record = { isEncrypted: true, counter: 1, recipients, shared: [], canceled: [] }
    const records = JSON.stringify({ [`${served.host} ${alias}`]: record })
    writeFileSync(machine.at('.config/ipfs-cluster-ctl/aliases.json'), records)
    const header = { alias, counter: 1, recipients }
    await point(await older.format1({ content: 'old', header, writer: encrypted.identity }))
    machine.write({ file: 'new' })
    const add = (flag: string): Promise<string> =>
      machine.succeed(`add -r -Q --wait --encrypt --alias NAME ${flag} ${carol.name} ~/tree`)
    const reader = new EncryptedContent(served, machine.at('carol.key'))
    await reader.index(await add('--to'))
    await expect(reader.index(await add('--drop'))).rejects.toThrow('no identity matched')
  })
})
