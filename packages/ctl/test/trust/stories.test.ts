/** The attacks of docs/concepts/security.md#encrypted-snapshots, on each command of `ctl` that reads an alias. */
import { randomUUID } from 'node:crypto'
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { beforeEach, describe, expect, it } from '@jest/globals'
import { EncryptedContent } from '../encrypted-content.ts'
import { ServedContent } from '../served-content.ts'
import { JOB, Machine, outcome } from './machine.ts'

const served = new ServedContent()
const encrypted = new EncryptedContent(served)

const job = `${JOB} --encrypt ~/tree`
const RESTORE = 'get --archive --encrypt -o ~/tree @NAME'

let alias = ''
let laptop: Machine
let recovery = ''

/** Another machine with the key of the laptop. */
const withKey = (name: string): Machine => new Machine(served, name, alias, { CLUSTER_KEY_FILE: laptop.keyFile })

async function canRead(keyFile: string, root: string): Promise<boolean> {
  return (await served.ctl(['--key-file', keyFile, 'ls', root])).status === 0
}

beforeEach(async () => {
  alias = `a${randomUUID()}`
  // `EncryptedContent` uses the key of this home directory.
  laptop = new Machine(served, '.', alias)
  await laptop.succeed('key add')
  recovery = await laptop.succeed('key add --key-file ~/recovery.txt')
  laptop.write({ thesis: 'one' })
})

describe('an alias with a recovery key', () => {
  let history = ''

  beforeEach(async () => {
    history = (await encrypted.index(await laptop.succeed(`${job} --to ${recovery}`))).index.history
  })

  it('containers without state continue the history under the name of its source', async () => {
    const { source } = (await served.peer.cluster.aliases.get(alias)).versions[0]!
    for (const counter of [2, 3]) {
      const container = withKey(`container${counter}`)
      container.write({ thesis: String(counter) })
      const line = `${job} --to ${recovery}`
      expect(await container.run(line)).toMatchObject(outcome(2, `--source ${source}`))
      const root = await container.succeed(`${line} --source ${source}`)
      expect((await encrypted.index(root)).index).toMatchObject({ history, counter })
    }
  })

  it('a rollback brings back no key that the machine has dropped', async () => {
    const desktop = withKey('desktop')
    await desktop.succeed(RESTORE)
    expect(await laptop.run(`${job} --drop ${recovery}`)).toMatchObject(
      outcome(0, `no longer encrypted for ${recovery}`)
    )
    await laptop.succeed('alias rollback --wait NAME')
    for (const night of ['1', '2']) {
      desktop.write({ night })
      await desktop.succeed(`${job} --to ${recovery}`)
    }
    await laptop.succeed(RESTORE)
    laptop.write({ secret: 'secret' })
    expect(await canRead(laptop.at('recovery.txt'), await laptop.succeed(job))).toBe(false)
  })

  it('a job refuses a forgery that hides a rollback, and continues the history of an alias that has vanished', async () => {
    laptop.write({ thesis: 'two' })
    await laptop.succeed(job)
    await laptop.succeed('alias rollback --wait NAME')
    await laptop.succeed(`alias set --wait NAME ${await encrypted.forge({ rows: [{ path: 'a' }], header: { alias } })}`)
    expect(await laptop.run(job)).toMatchObject(outcome(1, 'your key has not written the newest version'))
    await laptop.succeed('alias rm --force NAME')
    const { status, stdout, stderr } = await laptop.run(job)
    expect([status, stderr]).toEqual([0, expect.stringContaining('has vanished')])
    expect((await encrypted.index(stdout.trim())).index.history).toBe(history)
  })
})

describe('a version that the key of the user has not written', () => {
  /** The command lines of each command that has the override. */
  const READERS: Record<string, string[]> = {
    get: [
      '-o ~/out @NAME',
      '--force -o ~/out @NAME',
      '-o - @NAME/a',
      '--tar -o ~/out @NAME',
      '--no-decrypt -o ~/out @NAME',
      '-o ~/out @NAME@2'
    ],
    ls: ['@NAME'],
    'alias diff': ['NAME', 'NAME 2 1'],
    'alias serve': ['NAME', 'NAME --all-versions', 'NAME@2']
  }

  /** An edit has no override. */
  const EDITS: Record<string, string[]> = {
    'alias put': ['--force NAME/b -'],
    'alias mv': ['NAME/a b'],
    'alias rm': ['NAME/a']
  }

  const FORGERIES: Record<string, () => Promise<string>> = {
    plaintext: () => laptop.succeed('add -r -Q ~/tree'),
    'a single age file': () => laptop.succeed('add --encrypt -Q ~/tree/thesis'),
    'another key': () => encrypted.forge({ rows: [{ path: 'a' }], header: { alias } }),
    'another alias': () => encrypted.forge({ rows: [{ path: 'a' }], header: { alias: 'other' }, isAuthentic: true })
  }

  it('is refused by a line for each command that can read it', async () => {
    const readers: string[] = []
    for (const [id] of (await laptop.succeed('commands --all')).matchAll(/(?<=^ipfs-cluster-ctl ).+/gm))
      if (/^ +--allow-unauthenticated /m.test((await laptop.run(`${id} --help`)).stdout)) readers.push(id)
    expect(readers.sort()).toEqual(Object.keys(READERS).sort())
  })

  it.each(Object.keys(FORGERIES))('is refused before any output, on any machine: %s', async (forgery) => {
    await laptop.succeed(job)
    await withKey('operator').succeed('alias set --encrypt=false NAME')
    await laptop.succeed(`alias set --wait NAME ${await FORGERIES[forgery]!()}`)
    for (const [command, lines] of Object.entries({ ...READERS, ...EDITS }))
      for (const [i, rest] of lines.entries())
        for (const [machine, flag] of [
          [laptop, ''],
          [withKey(`${command}${i}`), '--encrypt']
        ] as const) {
          const line = `${command} ${flag} ${rest}`
          const result = { line, ...(await machine.run(line, 'input')), hasWritten: existsSync(machine.at('out')) }
          expect(result).toMatchObject({
            line,
            status: 1,
            stdout: '',
            stderr: expect.stringMatching(/^error : .* version .*\nhint: /m),
            hasWritten: false
          })
        }
    expect((await served.peer.cluster.aliases.get(alias)).versions).toHaveLength(2)
  })

  it('is refused as plaintext with --key-file, but not by its CID or without any sign of encryption', async () => {
    const root = await laptop.succeed(`${JOB} ~/tree`)
    expect(await laptop.run('--key-file ~/recovery.txt ls @NAME')).toMatchObject(outcome(1, 'is plaintext'))
    for (const line of ['ls @NAME', `--key-file ~/recovery.txt ls ${root}`])
      await withKey('new').succeed(line.replace('~', laptop.home))
  })

  it('is refused as ciphertext if it has an entry that the index lacks', async () => {
    await laptop.succeed(job)
    await laptop.succeed('get --no-decrypt -o ~/raw @NAME')
    writeFileSync(laptop.at('raw/.profile'), 'forged')
    await withKey('operator').succeed('alias set --encrypt=false NAME')
    await laptop.succeed(`alias set --wait NAME ${await laptop.succeed('add -r -H -Q ~/raw')}`)
    rmSync(laptop.at('raw'), { recursive: true })
    const refused = await laptop.run('get --no-decrypt -o ~/raw @NAME')
    expect(refused).toMatchObject(outcome(1, 'was written by another key, or forged'))
    await laptop.succeed(`get --no-decrypt -o ~/raw ${/^hint: .*use "(.+)"/m.exec(refused.stderr)![1]}`)
    expect(existsSync(laptop.at('raw/.profile'))).toBe(false)
  })
})

it.each(['get -o ~/out @NAME', 'get -o - @NAME/a', 'ls @NAME'])(
  'a forged index cannot link a page whose text its writer does not know: %s',
  async (line) => {
    const { index } = await encrypted.index(await laptop.succeed(job))
    const header = { ...index, counter: index.counter + 1 }
    const root = await encrypted.forge({ rows: [{ path: 'a' }], header, pageHash: '0'.repeat(64) })
    await laptop.succeed(`alias set --wait NAME ${root}`)
    const { status, stderr } = await laptop.run(`${line} --allow-unauthenticated`, 'b')
    expect(stderr).toContain('the index is forged')
    expect(status).not.toBe(0)
  }
)

describe('a shared alias', () => {
  async function addUser(): Promise<Machine & { name: string }> {
    const { name, token } = await served.peer.user()
    const machine = Object.assign(new Machine(served, name, alias, { CLUSTER_TOKEN: token }), { name })
    for (const verb of ['add', 'publish']) await machine.succeed(`key ${verb}`)
    return machine
  }

  it.each(['name', 'key'])(
    'drops a canceled user who was typed by their %s, even from a job with fixed flags',
    async (form) => {
      const bob = await addUser()
      const carol = await addUser()
      const typed = form === 'name' ? carol.name : await carol.succeed('key show')
      bob.write({ todo: 'todo' })
      await bob.succeed(`${job} --to ${typed}`)
      for (const flag of ['', '--cancel']) await bob.succeed(`alias share ${flag} NAME ${carol.name}`)
      expect(await bob.run(`${job} --to ${typed}`)).toMatchObject(outcome(1, `no longer shared with ${carol.name}`))
      expect(await canRead(carol.keyFile, await bob.succeed(form === 'name' ? job : `${job} --drop ${typed}`))).toBe(
        false
      )
    }
  )

  it('gives its recipients to no other user of the same account', async () => {
    const bob = await addUser()
    const { name, token } = await served.peer.user()
    const carol = new Machine(served, bob.name, alias, { CLUSTER_TOKEN: token })
    bob.write({ todo: 'todo' })
    await bob.succeed(`${job} --to ${recovery}`)
    expect(await carol.run(job)).toMatchObject(outcome(1, `${name}:${alias}`))
    const root = await carol.succeed(job.replace('NAME', `${name}:NAME`))
    expect(await canRead(laptop.at('recovery.txt'), root)).toBe(false)
  })

  it('is not read in place of the alias of another owner', async () => {
    const users = [await addUser(), await addUser()]
    const roots: string[] = []
    for (const { name } of users)
      roots.push(await laptop.succeed(`${job.replace('NAME', `${name}:NAME`)} --to ${name}`))
    await laptop.succeed(`alias set --wait ${users[0]!.name}:NAME ${roots[1]}`)
    expect(await withKey('new').run(`ls @${users[0]!.name}:NAME`)).toMatchObject(outcome(1, 'another alias'))
  })
})
