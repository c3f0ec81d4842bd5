import { RaftCore } from '../../src/core/core.ts'
import { RaftLog } from '../../src/core/log.ts'
import type {
  Configuration,
  Effect,
  Entry,
  Position,
  RaftEvent,
  Request,
  ServerId,
  SnapshotPosition
} from '../../src/core/types.ts'

const TIMEOUTS = { heartbeat: 1000, election: 1000, lease: 500, maxEntries: 64, trailing: 2 }
const NO_DATA = new Uint8Array(0)

/** A rule, its events, and the expected effects, indented below each event. */
export interface Script {
  readonly title: string
  readonly lines: readonly string[]
}

export function scriptsIn(text: string): Script[] {
  return text
    .split(/^== /m)
    .slice(1)
    .map((part) => {
      const [title = '', ...lines] = part.trimEnd().split('\n')
      return { title, lines }
    })
}

/** Runs a script, and returns it with the actual effects of each event. */
export function play({ lines }: Script): string[] {
  const player = new Player()
  const events = lines.filter((line) => line !== '' && !line.startsWith('  '))
  return events.flatMap((event) => [event, ...player.play(event).map((effect) => `  ${effect}`)])
}

/** `index/term` or, for entries, `1/1 2/1`. A name after a colon is the command. */
function positionOf(text: string): Position {
  const [index, term] = text.split(/[/:=]/).map(Number)
  return { index: index ?? 0, term: term ?? 0 }
}

function entriesOf(text: string): Entry[] {
  return text
    .split(',')
    .filter((part) => part !== '')
    .map((part) => {
      const servers = /=(\w+)$/.exec(part)?.[1]
      const entry = { ...positionOf(part), type: servers === undefined ? 0 : 5, data: NO_DATA }
      return servers === undefined ? entry : { ...entry, configuration: configurationOf(servers) }
    })
}

/** Each letter is a voter. */
function configurationOf(letters: string): Configuration {
  return { voters: [...letters], learners: [] }
}

function snapshotOf(text: string, servers: string): SnapshotPosition {
  return { last: positionOf(text), configuration: configurationOf(servers), configurationIndex: 1 }
}

class Player {
  #core: RaftCore | undefined
  #now = 0
  #requests = 0
  /** The last request of each kind to each server, for responses to refer to. */
  readonly #sent = new Map<string, Request>()

  play(line: string): string[] {
    const [verb = '', ...words] = line.split(' ')
    const options = new Map(
      words.flatMap((word) => [/^(\w+)=(.*)$/.exec(word)?.slice(1) as [string, string]]).filter(Boolean)
    )
    const get = (name: string): string => options.get(name) ?? ''
    if (verb === 'server') return this.#start(words, get)
    if (verb === 'wait') this.#now += Number(words[0])
    const effects = this.#running.step(this.#event(verb, words, get), this.#now)
    for (const effect of effects) {
      if (effect.type === 'send' || effect.type === 'replicate') {
        this.#sent.set(`${effect.request.type} ${effect.to}`, effect.request)
      }
    }
    return effects.map(textOf)
  }

  get #running(): RaftCore {
    if (this.#core === undefined) throw new Error('a script begins with a server')
    return this.#core
  }

  #lastSent(type: string | undefined, to: ServerId): Request {
    const sent = this.#sent.get(`${type} ${to}`)
    if (sent === undefined) throw new Error(`${to} was not sent ${type}`)
    return sent
  }

  #start([id = '', ...flags]: readonly string[], get: (name: string) => string): string[] {
    const first = { index: 1, term: 1, type: 5, data: NO_DATA, configuration: configurationOf(get('of') || 'abc') }
    const snapshot = get('snapshot') === '' ? undefined : snapshotOf(get('snapshot'), get('of') || 'abc')
    const log = new RaftLog(
      snapshot,
      snapshot === undefined ? [first, ...entriesOf(get('log'))] : entriesOf(get('log'))
    )
    const ballot = {
      term: Number(get('term') || 1),
      vote: get('vote') || undefined,
      ...(flags.includes('new') && { isNew: true as const }),
      ...(get('cluster') !== '' && { cluster: get('cluster') })
    }
    const commit = Number(get('commit'))
    this.#core = new RaftCore({ id, timeouts: TIMEOUTS, random: () => 0, ballot, log, commit, now: this.#now })
    return []
  }

  #event(verb: string, words: readonly string[], get: (name: string) => string): RaftEvent {
    const from = get('from')
    const term = Number(get('term'))
    const last = positionOf(get('last'))
    const request = (each: Request): RaftEvent => ({
      type: 'request',
      from,
      id: this.#requests++,
      request: { ...each, cluster: get('cluster') || undefined }
    })
    switch (verb) {
      case 'wait':
        return { type: 'tick' }
      case 'vote':
        return request({ type: 'vote', term, last, isTransfer: words.includes('transfer') })
      case 'preVote':
        return request({ type: 'preVote', term, last })
      case 'heartbeat':
        return request({ type: 'append', term, previous: { index: 0, term: 0 }, entries: [], commit: 0 })
      case 'append': {
        const previous = positionOf(get('after'))
        return request({
          type: 'append',
          term,
          previous,
          entries: entriesOf(get('entries')),
          commit: Number(get('commit'))
        })
      }
      case 'snapshot':
        return request({ type: 'snapshot', term, snapshot: snapshotOf(get('last'), get('of') || 'abc') })
      case 'timeoutNow':
        return request({ type: 'timeoutNow' })
      case 'received':
        return {
          type: 'snapshotReceived',
          id: this.#requests - 1,
          snapshot: snapshotOf(get('last'), get('of') || 'abc')
        }
      case 'yes':
      case 'no': {
        const sent = this.#lastSent(words[0], from)
        const asked = 'term' in sent ? sent.term : 0
        const response = {
          term: Number(get('term') || asked),
          success: verb === 'yes',
          last: Number(get('last')),
          isNew: words.includes('new')
        }
        return { type: 'response', from, request: sent, response }
      }
      case 'lost':
        return { type: 'failure', to: get('to'), request: this.#lastSent(words[0], get('to')) }
      case 'persisted':
        return { type: 'persisted', last: this.#running.last }
      case 'propose':
        return { type: 'propose', commands: words.map((word) => Buffer.from(word)) }
      case 'add':
        return { type: 'addVoter', server: words[0] ?? '' }
      case 'startCatchUp':
      case 'endCatchUp':
        return { type: verb, server: words[0] ?? '' }
      case 'remove':
        return { type: 'removeServer', server: words[0] ?? '' }
      case 'handOver':
        return { type: 'transfer' }
      case 'saved':
        return { type: 'snapshotSaved', snapshot: snapshotOf(get('last'), get('of') || 'abc') }
      default:
        throw new Error(`there is no event "${verb}"`)
    }
  }
}

function textOf(effect: Effect): string {
  const place = ({ index, term }: Position): string => `${index}/${term}`
  const places = (entries: readonly Entry[]): string =>
    entries.map((entry) => place(entry) + (entry.configuration ? `=${entry.configuration.voters.join('')}` : '')).join()
  switch (effect.type) {
    case 'saveBallot':
      return `save term=${effect.ballot.term}${effect.ballot.vote ? ` vote=${effect.ballot.vote}` : ''}`
    case 'truncate':
      return `remove the log from ${effect.from}`
    case 'append':
      return `write ${places(effect.entries)}`
    case 'apply':
      return `apply ${places(effect.entries)}`
    case 'send':
    case 'replicate':
      return `${effect.to} <- ${requestText(effect.request)}`
    case 'reply':
      return `answer ${effect.response.success ? 'yes' : 'no'} term=${effect.response.term}${effect.response.isNew ? ' new' : ''}`
    case 'roleChanged':
      return `is ${effect.role}${effect.leader ? `, led by ${effect.leader}` : ''}`
    case 'accepted':
      return `accept ${effect.count} at ${place(effect.first)}`
    case 'refused':
      return `refuse: ${effect.reason}`
    case 'ignore':
      return 'give no answer'
    case 'diverged':
      return `say that ${effect.from} leads another cluster`
    case 'receiveSnapshot':
    case 'restore':
      return `${effect.type === 'restore' ? 'take the state from' : 'receive'} the snapshot ${place(effect.snapshot.last)}`
    case 'sendSnapshot':
      return `${effect.to} <- the newest snapshot`
    case 'compact':
      return `forget the log up to ${effect.to}`
  }
}

function requestText(request: Request): string {
  switch (request.type) {
    case 'append': {
      const { previous, entries, commit, term } = request
      if (previous.index + entries.length + commit === 0) return `heartbeat term=${term}`
      const added = entries.map(({ index, term: of }) => `${index}/${of}`).join()
      return `append term=${term} after=${previous.index}/${previous.term} entries=${added} commit=${commit}`
    }
    case 'vote':
    case 'preVote': {
      const { type, term, last } = request
      return `${type} term=${term} last=${last.index}/${last.term}${type === 'vote' && request.isTransfer ? ' transfer' : ''}`
    }
    case 'snapshot':
    case 'timeoutNow':
      return request.type
  }
}
