import type { LogLine, PeerId } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { Data } from '../../components/data.tsx'
import { Card, Heading } from '../../components/layout.tsx'
import { State } from '../../components/state.tsx'
import type { Tone } from '../../components/state.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { plainText } from '../../logic/plain-text.ts'
import { take } from '../../logic/take.ts'
import { can, client } from '../../state/api.ts'
import { keepOpen } from '../../state/live.ts'
import { failureOf } from '../../state/notices.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { LogLevels } from './log-levels.tsx'

/** The number of most recent lines that are kept. */
const MAX_LINES = 1000

/** Milliseconds for which new lines are collected before they are shown. */
const PACE = 250

/** The colors of the highlighted log levels. */
const TONES: Readonly<Record<string, Tone>> = { warn: 'warn', error: 'bad' }

/** The component that logs each request. Its lines are shown only if the user searches for it. */
const ACCESS_LOG = 'restapilog'

/** The log of the peer that serves this page, as it is written. */
export function LogsScreen(): JSX.Element {
  const { lines, interruption } = useLog()
  return (
    <>
      <Heading title="Logs" lead="The live log of this peer. The page of each peer shows its own log." />
      <Card>
        {can('cluster:write') && <LogLevels />}
        {interruption !== undefined && (
          <p class="stale" role="status">
            <State tone="warn">The log is interrupted, and continues when the peer responds.</State>{' '}
            <Untrusted text={interruption} />
          </p>
        )}
        <LogTable lines={lines} />
      </Card>
    </>
  )
}

/** The recent log of any trusted peer. */
export function PeerLog({ peer }: { peer: PeerId }): JSX.Element {
  const load = async (signal: AbortSignal): Promise<LogLine[]> =>
    (await take(client.value.logs({ peer, signal }), MAX_LINES)).reverse()
  const loaded = useLoaded(load, [client.value, peer])
  return (
    <Data of={loaded}>
      {(lines) => (
        <div class="files" role="region" aria-label="Logs" tabIndex={0}>
          <LogTable lines={lines} />
        </div>
      )}
    </Data>
  )
}

/** @param lines - the log lines, the newest first */
function LogTable({ lines }: { lines: readonly LogLine[] }): JSX.Element {
  const [search, setSearch] = useState('')
  const words = search.toLowerCase()
  const isFound = ({ level, component, message }: LogLine): boolean =>
    (component !== ACCESS_LOG || words.includes(ACCESS_LOG)) &&
    `${level} ${component} ${message}`.toLowerCase().includes(words)
  return (
    <>
      <div class="toolbar">
        <div class="search">
          <input
            type="search"
            aria-label="Level, component or text"
            placeholder="Level, component or text"
            onInput={({ currentTarget }) => setSearch(currentTarget.value)}
          />
        </div>
        <p class="hint">To show API requests, search for {ACCESS_LOG}.</p>
      </div>
      <table class="wide log">
        <thead>
          <tr>
            <th>Time (UTC)</th>
            <th>Level</th>
            <th>Component</th>
            <th>Message</th>
          </tr>
        </thead>
        <tbody>
          {lines.filter(isFound).map((line, index) => (
            <tr key={lines.length - index}>
              <td>{plainText(line.time.replace('T', ' ').slice(0, -1), 30)}</td>
              <td>
                <Level level={plainText(line.level, 10)} />
              </td>
              <td>{plainText(line.component, 30)}</td>
              <td>
                <Untrusted text={line.message} max={2000} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  )
}

function Level({ level }: { level: string }): JSX.Element {
  const tone = TONES[level]
  return tone === undefined ? <span class="muted">{level}</span> : <State tone={tone}>{level}</State>
}

interface Log {
  /** The log lines, the newest first. */
  readonly lines: readonly LogLine[]
  /** Why no lines arrive. Undefined while the stream is open. */
  readonly interruption?: string
}

/** Follows the log while the screen is open. */
function useLog(): Log {
  const [log, setLog] = useState<Log>({ lines: [] })
  const lastTime = useRef('')
  useEffect(() => {
    const abort = new AbortController()
    const { signal } = abort
    let pending: LogLine[] = []
    const timer = setInterval(() => {
      if (pending.length === 0) return
      const added = pending.toReversed()
      pending = []
      setLog((before) => ({ ...before, lines: [...added, ...before.lines].slice(0, MAX_LINES) }))
    }, PACE)
    const read = async (): Promise<void> => {
      // Each stream begins with the recent lines, which an earlier stream may have delivered.
      const known = lastTime.current
      let isFirst = true
      for await (const line of client.value.logs({ follow: true, signal })) {
        if (isFirst) setLog(({ lines }) => ({ lines }))
        isFirst = false
        if (line.time <= known) continue
        lastTime.current = line.time
        pending.push(line)
        if (pending.length > MAX_LINES) pending.shift()
      }
    }
    const onEnd = (error: unknown): void =>
      setLog(({ lines }) => ({
        lines,
        interruption: error === undefined ? 'The peer has closed it.' : failureOf(error)
      }))
    void keepOpen(read, onEnd, signal)
    return () => {
      abort.abort()
      clearInterval(timer)
    }
  }, [client.value])
  return log
}
