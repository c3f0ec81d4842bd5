import { Alias, cidToText, escapeControls, formatGoDuration, retentionText } from '@ipfs-cluster/api'
import type { AliasVersion } from '@ipfs-cluster/api'
import type { Cell, Columns, Printer } from './printer.ts'
import { shortTime, sizeOf } from './text/humanize.ts'

const ALIAS_COLUMNS: Columns = { NAME: 'fixed', VERSION: 'fixed', CID: 'id', KEEP: 'optional', NOTES: 'note' }

const VERSION_COLUMNS: Columns = {
  CREATED: 'fixed',
  VERSION: 'fixed',
  STATE: 'fixed',
  SIZE: 'fixed',
  ADDED: 'fixed',
  'KEPT BY': 'text',
  NAME: 'optional-text',
  CID: 'optional',
  NOTES: 'note'
}

const UNAVAILABLE = 'cannot be restored now: no peer that is up has its content'
const DENIED = 'not served: its content is on a denylist'
const ACCEPTED_LOSS = 'lacks blocks whose loss is accepted'
const INCOMPLETE = 'incomplete: lacks paths that could not be read'
const DAMAGED = 'has lost blocks: "get" restores the other files'

/** Prints an alias and its current version as a row. */
export const aliasPrinter: Printer<Alias> = {
  json: Alias.toJSON,
  view(alias) {
    const {
      name,
      version = '',
      cid,
      versions: [newest]
    } = alias
    const update = newest?.state === 'current' ? '' : `version ${newest?.version}: ${newest?.state}`
    const notes = joined(
      update,
      newest?.reason,
      alias.versions.some(({ state, isDenied }) => state === 'current' && isDenied) ? DENIED : '',
      newest?.isIncomplete ? INCOMPLETE : '',
      alias.versions.some(({ isFork }) => isFork) ? 'has a fork: see "alias show"' : '',
      followNote(alias),
      alias.ipns && `/ipns/${alias.ipns.name}`,
      usersNote('readers', alias.readers),
      usersNote('writers', alias.writers)
    )
    return [{ columns: ALIAS_COLUMNS, rows: [[name, version, cid ? cidToText(cid) : '', retentionText(alias), notes]] }]
  }
}

/** Prints a row for each version. */
export const aliasLogPrinter: Printer<Alias> = {
  json: Alias.toJSON,
  view(alias) {
    const rows = alias.versions.map((each, i) => {
      const { version, cid, created, size, addedBytes, name, reason } = each
      const sizes = [size, addedBytes].map((bytes) => (bytes === undefined ? '' : sizeOf(bytes)))
      const loss = each.isDamaged ? DAMAGED : UNAVAILABLE
      const notes = joined(
        each.isDenied ? DENIED : '',
        each.isUnavailable ? loss : '',
        each.isIncomplete ? INCOMPLETE : '',
        each.hasAcceptedLoss ? ACCEPTED_LOSS : '',
        reason,
        i === 0 ? followNote(alias) : ''
      )
      return [shortTime(created), version, stateCell(each), ...sizes, keptByCell(each), name, cidToText(cid), notes]
    })
    const summary = [
      `Keeps ${retentionText(alias)}.`,
      alias.encrypt ? 'Accepts only encrypted versions.' : '',
      alias.maxAge === 0 ? '' : maxAgeText(alias),
      alias.lastSuccess.isZero ? '' : `Last successful run: ${shortTime(alias.lastSuccess)}.`,
      ...alias.versions.filter(({ isFork }) => isFork).map(({ version }) => forkText(alias.name, version)),
      ...ipnsText(alias)
    ]
    return [{ columns: VERSION_COLUMNS, rows }, '', ...summary.filter(Boolean)]
  }
}

/** Prints only the IPNS path of an alias, for scripts. */
export const ipnsPrinter: Printer<Alias> = {
  json: Alias.toJSON,
  text: ({ ipns }) => (ipns === undefined ? '' : `/ipns/${escapeControls(ipns.name)}\n`)
}

function ipnsText({ ipns }: Alias): string[] {
  if (ipns === undefined) return []
  const { name, expires, isLocal, error } = ipns
  const state = expires.isZero
    ? 'The record of the current version is not published yet.'
    : `Its record is valid until ${shortTime(expires)}${isLocal ? ', only on the gateways of this private cluster' : ''}.`
  return [`IPNS name: /ipns/${name}`, state, error && `Publishing has failed: ${error}.`]
}

export function maxAgeText({ maxAge }: Alias): string {
  return maxAge === 0 ? 'Has no maximum age.' : `Expects a successful run every ${formatGoDuration(1000 * maxAge)}.`
}

function stateCell({ state, isEdit, isFork }: AliasVersion): Cell {
  if (isFork === true) return { text: `${state} fork`, tone: 'bad' }
  return isEdit === true ? `${state} edit` : state
}

function forkText(name: string, version: string): string {
  return (
    `Version ${version} is a fork: the newest version lacks its changes. Compare them with "alias diff ${name} ${version}". ` +
    `Then drop the fork with "alias rm ${name}@${version}", or switch to it with "alias rollback ${name} ${version}".`
  )
}

/** Lists the rules that keep a version. A narrow column shows only the rules that keep it longest. */
function keptByCell({ state, keptBy = [] }: AliasVersion): Cell {
  if (keptBy.length === 0) return state === 'failed' ? '' : { text: 'no rule', tone: 'bad' }
  // The STATE column already shows that the version is current.
  const reasons = keptBy.length > 1 ? keptBy.filter((reason) => reason !== 'current') : keptBy
  const shorter = (): string[] => reasons.slice(1).map((_, i) => `${reasons.slice(i + 1).join(',')} +${i + 1}`)
  return { text: reasons.join(','), shorter }
}

function followNote({ follow, followError }: Alias): string {
  if (follow === undefined) return ''
  if (followError !== '') return `cannot follow ${follow.path}: ${followError}`
  return `follows ${follow.path} every ${formatGoDuration(follow.interval * 1000)}`
}

function usersNote(label: string, users: readonly string[]): string {
  return users.length === 0 ? '' : `${label}: ${users.join(', ')}`
}

function joined(...notes: (string | undefined)[]): string {
  return notes.filter(Boolean).join('; ')
}
