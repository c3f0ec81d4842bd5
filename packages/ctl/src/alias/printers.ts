import { Alias, cidToText, formatGoDuration } from '@ipfs-cluster/api'
import type { Columns, Printer } from '../output/printer.ts'
import { shortTime } from '../output/text/humanize.ts'

const ALIAS_COLUMNS: Columns = { NAME: 'fixed', VERSION: 'fixed', CID: 'id', KEEP: 'optional', NOTES: 'note' }

const VERSION_COLUMNS: Columns = {
  VERSION: 'fixed',
  STATE: 'fixed',
  CID: 'id',
  CREATED: 'optional',
  NAME: 'optional-text',
  NOTES: 'note'
}

/** Prints an alias and its current version as a row. */
export const aliasPrinter: Printer<Alias> = {
  json: Alias.toJSON,
  view(alias) {
    const {
      name,
      version = '',
      cid,
      keep,
      versions: [newest]
    } = alias
    const update = newest?.state === 'current' ? '' : `version ${newest?.version}: ${newest?.state}`
    const notes = joined(
      update,
      newest?.reason,
      followNote(alias),
      usersNote('readers', alias.readers),
      usersNote('writers', alias.writers)
    )
    return [{ columns: ALIAS_COLUMNS, rows: [[name, version, cid ? cidToText(cid) : '', keep, notes]] }]
  }
}

/** Prints a row for each version. */
export const aliasLogPrinter: Printer<Alias> = {
  json: Alias.toJSON,
  view(alias) {
    const rows = alias.versions.map(({ version, state, cid, created, name, reason }, i) => {
      const notes = joined(reason, i === 0 ? followNote(alias) : '')
      return [version, state, cidToText(cid), shortTime(created), name, notes]
    })
    return [{ columns: VERSION_COLUMNS, rows }]
  }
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
