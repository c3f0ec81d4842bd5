/** One scenario for each place that raises a refusal of `add` or `get`, and for each of its first remedies. */
import { randomBytes } from 'node:crypto'
import { renameSync, rmSync } from 'node:fs'
import { basename } from 'node:path'
import { expect } from '@jest/globals'
import type { RefusalCode } from '../../../snapshots/src/index.ts'
import { EncryptedContent } from '../encrypted-content.ts'
import type { Driver, Job, Options, Result } from './drivers.ts'
import type { World } from './world.ts'

/** The files of the first version. The sweep changes one, deletes one and adds one. */
export const BASE = { changed: 'base', deleted: 'base', kept: 'base' }

export interface Situation {
  readonly machine: Driver
  /** The call that is refused. */
  readonly job: Job
  /** For a refused `get` into a working copy, the upload that must succeed afterwards. */
  readonly upload?: Job
  readonly placeholder?: string
  /** The step that the hint leaves to the user. It returns a result if it takes the place of the refused call. */
  readonly manual?: (hint: string, refused: Result) => Promise<Result | void> | void
  /** Files that the directory must have in the end, besides the local changes. For `get`, it can be `~/out`. */
  readonly receives?: Record<string, string>
}

export interface Scenario {
  readonly name: string
  /** A part of the error message. */
  readonly problem: string
  /** The beginning of the first hint. */
  readonly hint: string
  /** The beginning of the first hint of a second refusal, for a situation that has two independent problems. */
  readonly nextHint?: string
  /** True if no key of the user has written a version in the recorded history, so only an override can read one. */
  readonly needsOverride?: true
  readonly arrange: (world: World) => Promise<Situation>
}

const OUT = { paths: ['out'] }
const THEIRS = { theirs: 'theirs' }

const RECORDED_KEY = 'To use the key file that this machine has last used'
const OWNERS_KEY = 'The alias may use another key file'
const OWN_ALIAS = 'To give this source an alias of its own'
const DOWNLOAD = 'To receive that version and keep your changes'
const KEEP_RESTORED = 'To upload the restored files as the next version'
const HAND_OVER = 'To switch the alias to this key'
const NEW_KEY = 'To move to a new key'
const EXCLUDED = 'is no longer a writer of'
const OVERRIDE = 'The peer could have forged this version'
const OTHER_KEY = 'your key has not written the newest version'

/** Adds the first version. @returns its root */
async function start(machine: Driver, options?: Options): Promise<string> {
  machine.write(BASE)
  return (await machine.add(options)).root
}

function adding(machine: Driver, options?: Options): Situation {
  return { machine, job: machine.job('add', options) }
}

/** A directory that no version has come from. */
function unrelated(machine: Driver, options?: Options): Situation {
  machine.write(BASE)
  return adding(machine, options)
}

function updating(machine: Driver, options?: Options, upload = options): Situation {
  return { machine, job: machine.job('get', options), upload: machine.job('add', upload) }
}

/** A download into an empty directory, beside one with local changes. */
function restoring(machine: Driver, options?: Options): Situation {
  machine.write(BASE)
  return { machine, job: machine.job('get', { ...OUT, ...options }), receives: BASE }
}

/** Downloads the alias to a machine, and adds a version from there. */
async function contribute(machine: Driver, options?: Options, files: Record<string, string | null> = THEIRS) {
  await machine.get({ keyFile: options?.keyFile, encrypt: options?.encrypt })
  machine.write(files)
  await machine.add(options)
}

function edit({ laptop }: World, path = 'theirs'): Promise<string> {
  return laptop.succeed(`alias put --wait NAME/${path} -`, 'theirs')
}

/** Gives the owner and a teammate a working copy, and a key file that they share. */
async function team(world: World, options?: Options): Promise<{ mate: Driver; keyFile: string }> {
  const mate = await world.person()
  const { path: keyFile } = await world.key()
  await start(world.laptop, { keyFile, ...options })
  await world.laptop.share(mate.login.name, 'write')
  await mate.get({ keyFile })
  return { mate, keyFile }
}

/** Makes a version current that is encrypted for the laptop, but written by another key. */
async function forge(world: World): Promise<void> {
  const header = { alias: world.alias, owner: world.owner.name }
  await world.point(
    await new EncryptedContent(world.served, world.laptop.keyFile).forge({ rows: [{ path: 'a' }], header })
  )
}

async function pointAtOtherAlias(world: World): Promise<void> {
  await world.point(await start(world.desktop(), { alias: 'private' }))
}

/** Removes the alias, and starts it again from another machine with the same key. */
async function startAgain(world: World): Promise<void> {
  await world.laptop.succeed('alias rm --force NAME')
  await start(world.desktop())
}

/** Restores the first of two versions on another machine. */
async function restoreOlder(world: World): Promise<Situation> {
  const desktop = world.desktop()
  await desktop.get({ version: '1' })
  return { ...adding(desktop), receives: { kept: BASE.kept } }
}

async function damage({ laptop }: World, options?: Options): Promise<void> {
  await start(laptop, options)
  laptop.write({ kept: 'damaged' })
  await laptop.add(options)
}

/** Shares the alias with a typed recipient, and cancels that share. @returns the recipient */
async function cancelShare(world: World, form: 'name' | 'key'): Promise<string[]> {
  const reader = await world.person()
  const recipients = [form === 'name' ? reader.login.name : await reader.succeed('key show')]
  await start(world.laptop, { recipients })
  for (const access of ['read', 'none'] as const) await world.laptop.share(reader.login.name, access)
  return recipients
}

export const SCENARIOS: Record<RefusalCode, readonly Scenario[]> = {
  ERR_NO_KEY: [
    {
      name: 'the first upload',
      problem: 'you have no key file',
      hint: 'To create a key',
      arrange: async (world) => unrelated(world.machine())
    },
    {
      name: 'an upload that omits the recorded key file',
      problem: 'you have no key file',
      hint: 'If you have a key',
      async arrange(world) {
        const machine = world.machine()
        await start(machine, { keyFile: (await world.key()).path })
        return adding(machine)
      }
    },
    {
      name: 'an upload from a machine without a record',
      problem: 'you have no key file',
      hint: 'If you have a key',
      async arrange(world) {
        await start(world.laptop, { sourceName: 'job' })
        return { ...unrelated(world.machine(), { sourceName: 'job' }), placeholder: world.laptop.keyFile }
      }
    },
    {
      name: 'a download by CID',
      problem: 'is encrypted, but you have no key file',
      hint: 'To decrypt it',
      arrange: async (world) => ({
        ...restoring(world.machine(), { cid: await start(world.laptop) }),
        placeholder: world.laptop.keyFile
      })
    },
    {
      name: 'a download to an empty machine',
      problem: 'is encrypted, but you have no key file',
      hint: OWNERS_KEY,
      async arrange(world) {
        await start(world.laptop)
        return { ...restoring(world.machine()), placeholder: world.laptop.keyFile }
      }
    },
    {
      name: 'a download after the loss of the key file',
      problem: 'is encrypted, but you have no key file',
      hint: RECORDED_KEY,
      async arrange({ laptop }) {
        await start(laptop)
        const backup = `${laptop.keyFile}.backup`
        renameSync(laptop.keyFile, backup)
        const manual = (_hint: string, { hints }: Result): void => {
          expect(hints[1]).toContain('restore it from your backup')
          renameSync(backup, laptop.keyFile)
        }
        return { ...restoring(laptop), manual }
      }
    },
    {
      name: 'a download that omits the recorded key file',
      problem: 'is encrypted, but you have no key file',
      hint: RECORDED_KEY,
      async arrange(world) {
        const machine = world.machine()
        const { path: keyFile } = await world.key()
        await start(machine, { keyFile })
        await contribute(world.machine(), { keyFile })
        return { ...updating(machine, {}, { keyFile }), receives: THEIRS }
      }
    }
  ],
  ERR_WRONG_KEY: [
    {
      name: 'a download by CID',
      problem: 'not encrypted for any key in',
      hint: 'If you have another key',
      async arrange(world) {
        const { path } = await world.key()
        return {
          ...restoring(world.desktop(), { cid: await start(world.laptop, { keyFile: path }) }),
          placeholder: path
        }
      }
    },
    {
      name: 'a teammate omits the shared key file',
      problem: 'not encrypted for any key in',
      hint: RECORDED_KEY,
      async arrange(world) {
        const { mate, keyFile } = await team(world)
        await contribute(world.laptop, { keyFile })
        return { ...updating(mate, {}, { keyFile }), receives: THEIRS }
      }
    },
    {
      name: 'the owner has moved to a new key file',
      problem: 'not encrypted for any key in',
      hint: OWNERS_KEY,
      async arrange(world) {
        const { mate, keyFile } = await team(world)
        const { path } = await world.key()
        world.laptop.write(THEIRS)
        await world.laptop.add({ keyFile: path, force: true })
        return { ...updating(mate, { keyFile }, { keyFile: path }), placeholder: path, receives: THEIRS }
      }
    }
  ],
  ERR_NOT_AUTHENTIC: [
    {
      name: 'plaintext by CID',
      problem: 'is not encrypted',
      hint: 'To read it',
      arrange: async ({ laptop }) => restoring(laptop, { cid: await start(laptop, { encrypt: false }) })
    },
    {
      name: 'a personal key that can read, but has not written',
      problem: 'was written by another key',
      hint: RECORDED_KEY,
      async arrange(world) {
        const { path: keyFile } = await world.key()
        const options = { keyFile, recipients: [await world.laptop.succeed('key show')] }
        await start(world.laptop, options)
        await contribute(world.machine(), options)
        return { ...updating(world.laptop, {}, { keyFile }), receives: THEIRS }
      }
    },
    {
      name: 'a forged version above a working copy',
      problem: 'was written by another key',
      hint: 'To return to the last version that your key has written',
      async arrange(world) {
        await start(world.laptop)
        await forge(world)
        return updating(world.laptop)
      }
    },
    {
      name: 'a version of another alias above a working copy',
      problem: 'was written for another alias',
      hint: 'To return to the last version that your key has written',
      async arrange(world) {
        await start(world.laptop)
        await pointAtOtherAlias(world)
        return updating(world.laptop)
      }
    },
    {
      name: 'a forged version on an empty machine',
      problem: 'was written by another key',
      hint: 'To read the last version that your key has written',
      async arrange(world) {
        await start(world.laptop)
        await forge(world)
        return restoring(world.desktop())
      }
    },
    {
      name: 'only a version of another alias',
      problem: 'was written for another alias',
      hint: 'It can be read only by its CID',
      async arrange(world) {
        await pointAtOtherAlias(world)
        const manual = (hint: string) => world.laptop.get({ ...OUT, cid: /CID, (\w+)/.exec(hint)![1]! })
        return { ...restoring(world.laptop), manual }
      }
    },
    {
      name: 'a recovery key',
      problem: 'was written by another key',
      hint: OVERRIDE,
      needsOverride: true,
      async arrange(world) {
        const { path, publicKey } = await world.key()
        await start(world.laptop, { recipients: [publicKey] })
        return restoring(world.machine(), { keyFile: path })
      }
    },
    {
      name: 'an import',
      problem: 'was written by another key',
      hint: OVERRIDE,
      needsOverride: true,
      async arrange(world) {
        await start(await world.administrator(), { recipients: [world.owner.name] })
        return restoring(world.laptop)
      }
    },
    {
      name: 'a share for reading',
      problem: 'was written by another key',
      hint: OVERRIDE,
      needsOverride: true,
      async arrange(world) {
        const reader = await world.person()
        await start(world.laptop)
        await world.laptop.share(reader.login.name, 'read')
        await world.laptop.add()
        return restoring(reader)
      }
    },
    {
      name: 'an alias that has only plaintext',
      problem: 'is plaintext',
      hint: OVERRIDE,
      needsOverride: true,
      async arrange(world) {
        await start(world.laptop, { encrypt: false })
        return restoring(world.desktop())
      }
    },
    {
      name: 'an alias that was started again',
      problem: 'belongs to another history',
      hint: OVERRIDE,
      needsOverride: true,
      async arrange(world) {
        await start(world.laptop)
        await startAgain(world)
        return restoring(world.laptop)
      }
    }
  ],
  ERR_ENCRYPTED_ALIAS: [
    {
      name: 'plaintext from a machine without a record',
      problem: 'is encrypted',
      hint: 'To add to it',
      async arrange(world) {
        await start(world.laptop, { sourceName: 'job' })
        return unrelated(world.desktop(), { sourceName: 'job', encrypt: false })
      }
    }
  ],
  ERR_PUBLIC_CLUSTER: (['laptop', 'machine without a key'] as const).map((kind) => ({
    name: `the first plain snapshot of a ${kind}`,
    problem: 'the cluster may publish it',
    hint: 'To encrypt it',
    async arrange(world) {
      world.served.tamper = (body, url) => (url === '/privacy' ? Buffer.from('{"private":false}') : body)
      return unrelated(kind === 'laptop' ? world.laptop : world.machine(), { encrypt: false })
    }
  })),
  ERR_OTHER_KEY: [
    {
      name: 'the job of the owner still has the former key file, after a download',
      problem: OTHER_KEY,
      hint: RECORDED_KEY,
      async arrange(world) {
        const { keyFile } = await team(world)
        const { path } = await world.key()
        await world.laptop.add({ keyFile: path, force: true })
        await world.laptop.get({ keyFile: path })
        return adding(world.laptop, { keyFile })
      }
    },
    {
      name: 'the owner selects a new key file, to exclude a writer',
      problem: OTHER_KEY,
      hint: HAND_OVER,
      async arrange(world) {
        await team(world)
        return adding(world.laptop, { keyFile: (await world.key()).path })
      }
    },
    {
      name: 'a teammate omits the shared key file',
      problem: OTHER_KEY,
      hint: RECORDED_KEY,
      arrange: async (world) => adding((await team(world)).mate)
    },
    {
      name: 'the owner omits the shared key file after a download',
      problem: OTHER_KEY,
      hint: RECORDED_KEY,
      async arrange(world) {
        const { mate, keyFile } = await team(world)
        await contribute(mate, { keyFile })
        await world.laptop.get({ keyFile })
        return { ...adding(world.laptop), receives: THEIRS }
      }
    },
    {
      name: 'a teammate has a former key file',
      problem: OTHER_KEY,
      hint: OWNERS_KEY,
      nextHint: DOWNLOAD,
      async arrange(world) {
        const { mate, keyFile } = await team(world)
        const { path } = await world.key()
        world.laptop.write(THEIRS)
        await world.laptop.add({ keyFile: path, force: true })
        return { ...adding(mate, { keyFile }), placeholder: path, receives: THEIRS }
      }
    },
    {
      name: 'the owner has moved to a new key on another machine',
      problem: OTHER_KEY,
      hint: OWNERS_KEY,
      nextHint: DOWNLOAD,
      async arrange(world) {
        const desktop = world.desktop()
        const { path } = await world.key()
        await start(world.laptop)
        await desktop.get()
        desktop.write(THEIRS)
        await desktop.add({ keyFile: path })
        return { ...adding(world.laptop), placeholder: path, receives: THEIRS }
      }
    },
    {
      name: 'a second machine of the owner has a key of its own',
      problem: OTHER_KEY,
      hint: OWN_ALIAS,
      async arrange(world) {
        await start(world.laptop)
        return unrelated(world.machine(), { keyFile: (await world.key()).path })
      }
    },
    {
      name: 'a forged version',
      problem: OTHER_KEY,
      hint: HAND_OVER,
      async arrange(world) {
        await start(world.laptop)
        await forge(world)
        return adding(world.laptop)
      }
    },
    {
      name: 'a version of another alias',
      problem: 'was written for another alias',
      hint: HAND_OVER,
      async arrange(world) {
        await start(world.laptop)
        await pointAtOtherAlias(world)
        return adding(world.laptop)
      }
    },
    {
      name: 'a version in plaintext',
      problem: 'is plaintext',
      hint: HAND_OVER,
      async arrange(world) {
        await start(world.laptop)
        await world.point(await start(world.desktop(), { alias: 'public', encrypt: false }))
        return adding(world.laptop)
      }
    }
  ],
  ERR_EXCLUDED_KEY: [
    ...(['none', 'read'] as const).map((access): Scenario => ({
      name: `the job after the access of a writer has changed to ${access}`,
      problem: EXCLUDED,
      hint: NEW_KEY,
      async arrange(world) {
        const { mate, keyFile } = await team(world)
        await world.laptop.share(mate.login.name, access)
        return adding(world.laptop, { keyFile })
      }
    })),
    {
      name: 'the job lacks the last version of the former writer',
      problem: EXCLUDED,
      hint: NEW_KEY,
      nextHint: 'To receive that version with the old key',
      async arrange(world) {
        const { mate, keyFile } = await team(world)
        await contribute(mate, { keyFile })
        await world.desktop().share(mate.login.name, 'none')
        return { ...adding(world.laptop, { keyFile }), receives: THEIRS }
      }
    },
    {
      name: 'the job still has the former key file',
      problem: EXCLUDED,
      hint: RECORDED_KEY,
      async arrange(world) {
        const { mate, keyFile } = await team(world)
        await world.laptop.share(mate.login.name, 'none')
        await world.laptop.add({ keyFile: (await world.key()).path })
        return adding(world.laptop, { keyFile })
      }
    },
    {
      name: 'a remaining writer',
      problem: EXCLUDED,
      hint: 'Get a new key file from the owner',
      nextHint: DOWNLOAD,
      async arrange(world) {
        const { mate, keyFile } = await team(world)
        const former = await world.person()
        for (const access of ['write', 'none'] as const) await world.laptop.share(former.login.name, access)
        const { path } = await world.key()
        await world.laptop.add({ keyFile: path })
        return { ...adding(mate, { keyFile }), placeholder: path }
      }
    },
    {
      name: 'the former key is named as a recipient',
      problem: EXCLUDED,
      hint: 'To go on without that key',
      async arrange(world) {
        const { mate, keyFile } = await team(world)
        await world.laptop.share(mate.login.name, 'none')
        const recipients = [await mate.succeed(`key show --key-file ${keyFile}`)]
        return adding(world.laptop, { keyFile: (await world.key()).path, recipients })
      }
    }
  ],
  ERR_OTHER_HISTORY: [
    {
      name: 'a rollback',
      problem: 'has returned to an older version',
      hint: 'Check it with',
      async arrange(world) {
        await damage(world)
        await world.laptop.succeed('alias rollback --wait NAME')
        return adding(world.laptop)
      }
    },
    {
      name: 'a working copy of an alias that was started again',
      problem: 'belongs to another history',
      hint: 'Check it with',
      async arrange(world) {
        await start(world.laptop)
        await startAgain(world)
        return adding(world.laptop)
      }
    },
    {
      name: 'another directory, and an alias that was started again',
      problem: 'belongs to another history',
      hint: OWN_ALIAS,
      async arrange(world) {
        world.laptop.write({ 'part/a': 'a' })
        await world.laptop.add({ paths: ['tree/part'] })
        await startAgain(world)
        return unrelated(world.laptop)
      }
    }
  ],
  ERR_UNKNOWN_HISTORY: [
    {
      name: 'a deploy token after the loss of the record',
      problem: 'has no record of the alias',
      hint: 'To start a new history',
      async arrange(world) {
        const machine = world.desktop(await world.deployLogin())
        await start(machine)
        for (const path of ['.cache', '.config/ipfs-cluster-ctl/aliases.json'])
          rmSync(machine.at(path), { recursive: true })
        return adding(machine)
      }
    },
    {
      name: 'a deploy token on a second machine',
      problem: 'has no record of the alias',
      hint: OWN_ALIAS,
      async arrange(world) {
        await start(world.laptop)
        return unrelated(world.desktop(await world.deployLogin()))
      }
    }
  ],
  ERR_OTHER_OWNER: [
    {
      name: 'two users of one account',
      problem: 'as an alias of',
      hint: 'To name your own alias',
      async arrange(world) {
        await start(world.laptop, { recipients: [(await world.key()).publicKey] })
        return adding(world.machine(await world.served.peer.user(), basename(world.laptop.home)), {
          alias: world.alias
        })
      }
    }
  ],
  ERR_RECIPIENTS: [
    {
      name: 'a recipient that another machine has named',
      problem: 'which you have not named on this machine',
      hint: 'If you still trust them',
      async arrange(world) {
        await start(world.laptop, { recipients: [(await world.key()).publicKey] })
        const desktop = world.desktop()
        await desktop.get()
        return adding(desktop)
      }
    },
    {
      name: 'a recipient that another machine has dropped',
      problem: 'which you have named on this machine',
      hint: 'To drop them here too',
      async arrange(world) {
        const keys = [(await world.key()).publicKey]
        await start(world.laptop, { recipients: keys })
        await contribute(world.desktop(), { droppedRecipients: keys })
        await world.laptop.get()
        return { ...adding(world.laptop), receives: THEIRS }
      }
    }
  ],
  ERR_SHARE_ENDED: [
    ...(['name', 'key'] as const).map((form): Scenario => ({
      name: `a job with the ${form} of the user`,
      problem: 'no longer shared with',
      hint: 'To go on without them, run this command without',
      arrange: async (world) => adding(world.laptop, { recipients: await cancelShare(world, form) })
    })),
    {
      name: 'a record with the key of the user',
      problem: 'no longer shared with',
      hint: 'To go on without them, repeat this command once',
      async arrange(world) {
        await cancelShare(world, 'key')
        return adding(world.laptop)
      }
    }
  ],
  ERR_USER_KEY: [
    {
      name: 'the first import',
      problem: 'does not know the key of',
      hint: 'To accept the key that the peer reports',
      arrange: async (world) => unrelated(await world.administrator())
    },
    {
      name: 'a user without a published key',
      problem: 'has published no valid public key',
      hint: 'Ask ',
      async arrange(world) {
        const reader = world.machine(await world.served.peer.user())
        await reader.succeed('key add')
        await start(world.laptop)
        const manual = async (hint: string) => void (await reader.succeed(/"ipfs-cluster-ctl (.+)"/.exec(hint)![1]!))
        return { ...adding(world.laptop, { recipients: [reader.login.name] }), manual }
      }
    },
    {
      name: 'a user whose key has changed',
      problem: 'have changed. Not trusted',
      hint: 'Once you have the keys directly from',
      async arrange(world) {
        const reader = await world.person()
        const { path, publicKey } = await world.key()
        await start(world.laptop, { recipients: [reader.login.name] })
        await reader.succeed(`key publish --key-file ${path}`)
        return { ...adding(world.laptop), placeholder: publicKey }
      }
    }
  ],
  ERR_UNSEEN_VERSION: [
    {
      name: 'an edit',
      problem: 'has edited a path in',
      hint: DOWNLOAD,
      async arrange(world) {
        await start(world.laptop)
        await world.desktop().succeed('alias put --wait --encrypt NAME/theirs -', 'theirs')
        return { ...adding(world.laptop), receives: THEIRS }
      }
    },
    {
      name: 'an edit of a plain alias, without the cache',
      problem: 'has edited a path in',
      hint: DOWNLOAD,
      async arrange(world) {
        await start(world.laptop, { encrypt: false })
        await edit(world)
        rmSync(world.laptop.at('.cache'), { recursive: true })
        return { ...adding(world.laptop, { encrypt: false }), receives: THEIRS }
      }
    },
    {
      name: 'a version of a teammate',
      problem: 'which this copy of the alias has not received',
      hint: DOWNLOAD,
      async arrange(world) {
        const { mate, keyFile } = await team(world)
        await contribute(mate, { keyFile })
        return { ...adding(world.laptop, { keyFile }), receives: THEIRS }
      }
    },
    {
      name: 'a replaced directory',
      problem: 'has edited a path in',
      hint: 'To receive that version, with any file that is missing here',
      async arrange(world) {
        await start(world.laptop, { encrypt: false })
        await edit(world)
        renameSync(world.laptop.at('tree'), world.laptop.at('former'))
        const { machine, job } = adding(world.laptop, { encrypt: false })
        // In another directory, a file that differs can be older than the version, so it is a conflict.
        async function manual(_: string, refused: Result): Promise<Result> {
          expect((await job.follow(refused)).messages).toContain('1 path failed')
          renameSync(machine.at('tree/changed'), machine.at('tree/renamed'))
          return job.follow(refused)
        }
        return { machine, job, manual, receives: { ...BASE, ...THEIRS, renamed: 'local change' } }
      }
    },
    {
      name: 'an older version that was restored',
      problem: 'has edited a path in',
      hint: KEEP_RESTORED,
      async arrange(world) {
        await start(world.laptop)
        await world.desktop().succeed('alias put --wait --encrypt NAME/kept -', 'damaged')
        return restoreOlder(world)
      }
    },
    {
      name: 'a job with some entries of a directory',
      problem: 'has edited a path in',
      hint: 'If you have merged its changes yourself',
      async arrange(world) {
        const options = { encrypt: false, paths: ['tree', 'other/.config'] }
        await world.laptop.succeed('key add --key-file ~/other/.config/key.txt')
        await start(world.laptop, options)
        await edit(world)
        return adding(world.laptop, options)
      }
    }
  ],
  ERR_OTHER_SOURCE: [
    {
      name: 'a second machine',
      problem: 'comes from another machine or directory',
      hint: OWN_ALIAS,
      async arrange(world) {
        await start(world.laptop)
        return unrelated(world.desktop())
      }
    },
    {
      name: 'a working copy that is behind',
      problem: 'comes from another machine or directory',
      hint: DOWNLOAD,
      async arrange(world) {
        await start(world.laptop)
        await contribute(world.desktop())
        return { ...adding(world.laptop), receives: THEIRS }
      }
    },
    {
      name: 'an older version that was restored',
      problem: 'comes from another machine or directory',
      hint: KEEP_RESTORED,
      async arrange(world) {
        await damage(world)
        return restoreOlder(world)
      }
    }
  ],
  ERR_UNMERGED: [
    {
      name: 'an interrupted restore',
      problem: 'is unfinished',
      hint: 'To finish it',
      async arrange({ laptop, served }) {
        laptop.write(THEIRS)
        await laptop.add()
        rmSync(laptop.at('tree'), { recursive: true })
        // Only the request for the pieces names entries.
        served.tamper = (body, url) => (url.includes('entries=') ? undefined : body)
        await expect(laptop.get()).rejects.toThrow()
        served.tamper = (body) => body
        return { ...adding(laptop), receives: THEIRS }
      }
    },
    {
      name: 'a conflict',
      problem: 'has left a conflict in',
      hint: 'Rename your file',
      async arrange(world) {
        const { laptop } = world
        await start(laptop)
        await contribute(world.desktop(), {}, { kept: 'theirs' })
        laptop.write({ kept: 'mine' })
        await laptop.job('get').run()
        const manual = () => renameSync(laptop.at('tree/kept'), laptop.at('tree/renamed'))
        return { ...adding(laptop), manual, receives: { kept: 'theirs', renamed: 'mine' } }
      }
    },
    {
      name: 'a path that the alias has removed',
      problem: 'would bring back paths',
      hint: 'Delete them',
      async arrange(world) {
        const { laptop } = world
        await start(laptop)
        await contribute(world.desktop(), {}, { kept: null, ...THEIRS })
        await laptop.get()
        return { ...adding(laptop), manual: () => laptop.write({ kept: null }), receives: THEIRS }
      }
    }
  ],
  ERR_SHRUNKEN: [
    {
      name: 'a volume that is not mounted',
      problem: 'under a tenth',
      hint: 'Check that the volume is mounted',
      async arrange({ laptop }) {
        const volume = { 'volume/large': randomBytes(200_000).toString('base64') }
        laptop.write(volume)
        await start(laptop)
        laptop.write({ volume: null })
        return { ...adding(laptop), manual: () => laptop.write(volume) }
      }
    }
  ]
}
