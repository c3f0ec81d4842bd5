/** Words the remedies of the snapshot engine as flags and commands. */
import { resolve } from 'node:path'
import { cidToText } from '@ipfs-cluster/api'
import { shellWord } from '@ipfs-cluster/cli-kit'
import type { CommandContext } from '@ipfs-cluster/cli-kit'
import type { Remedy, RemedyOptions, RemedyRestore } from '@ipfs-cluster/snapshots/errors'
import type { Globals } from './globals.ts'

type Context = CommandContext<Globals>

const FLAGS: Readonly<Record<Exclude<keyof RemedyOptions, 'version'>, string>> = {
  alias: 'alias',
  keyFile: 'key-file',
  encrypt: 'encrypt',
  recipients: 'to',
  droppedRecipients: 'drop',
  sourceName: 'source',
  ifCid: 'if',
  force: 'force',
  allowsShrink: 'allow-shrink',
  allowsUnauthenticated: 'allow-unauthenticated',
  isRaw: 'no-decrypt'
}

/** The options that a job needs in every run. One run with any other option is enough. */
const LASTING: readonly string[] = ['alias', 'keyFile', 'encrypt', 'sourceName'] satisfies (keyof RemedyOptions)[]

/** @param context - the command that has failed. Another command in the hint reaches the same peer. */
export function hintOf(remedy: Remedy, context?: Context): string {
  const { text, add = {}, omit = {}, isOnce = false, restore, download, command } = remedy
  const run = (words: readonly string[], needsKey: boolean): string => {
    const flags = context === undefined || words[0] === 'key' ? [] : repeatedFlags(context, needsKey)
    return `${text}, run "ipfs-cluster-ctl ${[...words, ...flags].map(shellWord).join(' ')}".`
  }
  if (download !== undefined)
    return run(['get', '--archive', [cidToText(download.cid), ...download.path].join('/')], true)
  const words = restore === undefined ? command : getCommand(restore)
  const first = words && run(words, words[0] === 'ls')
  if (add.version !== undefined) return `${text}, use "@${add.alias}@${add.version}".`
  const changes = [
    ...(flagsOf(omit) === '' ? [] : [`without "${flagsOf(omit)}"`]),
    ...(flagsOf(add) === '' ? [] : [`with "${flagsOf(add)}"`])
  ].join(' and ')
  if (changes === '') return first === undefined ? text : `${first} Then repeat this command.`
  const isLasting = flagsOf(omit) !== '' || Object.keys(add).some((option) => LASTING.includes(option))
  const lead = first === undefined ? `${text},` : `${first} Then`
  return isLasting && !isOnce
    ? `${lead} run this command ${changes} from now on.`
    : `${lead} repeat this command once ${changes}.`
}

function flagsOf(options: RemedyOptions): string {
  const wordsOf = ([option, flag]: [string, string]): string[] => {
    const value = options[option as keyof typeof FLAGS]
    if (value === undefined) return []
    if (typeof value === 'boolean') return [value ? `--${flag}` : `--${flag}=false`]
    const values = [value].flat().map((each) => (typeof each === 'string' ? each : cidToText(each)))
    return values.map((each) => `--${flag} ${shellWord(each || 'FILE')}`)
  }
  return Object.entries(FLAGS).flatMap(wordsOf).join(' ')
}

function getCommand(restore: RemedyRestore): string[] {
  const { alias, version, cid, path = [], target, archive, encrypt, isRaw, keyFile } = restore
  const name = version === undefined ? `@${alias}` : `@${alias}@${version}`
  const flags = [...(archive ? ['--archive'] : []), ...(encrypt ? ['--encrypt'] : [])]
  return [
    'get',
    ...flags,
    ...(isRaw === true ? ['--no-decrypt'] : []),
    ...(keyFile === undefined ? [] : ['--key-file', keyFile]),
    '--output',
    target,
    [cid === undefined ? name : cidToText(cid), ...path].join('/')
  ]
}

/** Returns the global flags that select the peer and the key. Credentials must not reach the mail of cron. */
function repeatedFlags({ globals, given, env }: Context, needsKey: boolean): string[] {
  const hasContext = given.has('context') || (env.CLUSTER_CONTEXT !== undefined && !given.has('host'))
  const switches = (['https', 'force-http', 'no-check-certificate'] as const).filter(
    (flag) => given.has(flag) && globals[flag]
  )
  return [
    ...(needsKey && globals['key-file'] !== '' ? ['--key-file', resolve(globals['key-file'])] : []),
    ...(hasContext && globals.context !== '' ? ['--context', globals.context] : []),
    ...(given.has('host') ? ['--host', globals.host] : []),
    ...switches.map((flag) => `--${flag}`)
  ]
}
